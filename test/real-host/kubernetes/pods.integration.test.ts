// Runs the commands of kubernetes.md in real pods. test/config-files/kubernetes has the cheap checks of the chart.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { shellBlocks } from '../../support/page.ts';
import { IS_FULL_SIZE } from '../../support/size.ts';
import { Cluster, missingCluster } from './cluster.ts';
import { RELEASED_HOOK, RELEASED_TAG } from './images.ts';
import { type Form, Installation, PAGE } from './installation.ts';

const [, [INSTALL], [APPLY]] = shellBlocks(PAGE, '## Start');
const [UPGRADE] = shellBlocks(PAGE, '## Upgrade');
const [CREATE_ETCD_CERTIFICATE] = shellBlocks(PAGE, '## The certificate of etcd');
const [SWITCH_TO_TLS] = shellBlocks(PAGE, '## Give etcd certificates');
const [BACK_UP, RESTORE_VOLUME, RESTORE_ETCD, START] = shellBlocks(PAGE, '## Back up and restore');
const [[NAME_MEMBERS, REPLACE_MEMBER]] = shellBlocks(PAGE, '## Replace an etcd member');
const FORMS = ['single', 'cluster', 'sidecar'] as const;
const CREATE_CERTIFICATE =
  'openssl req -x509 -newkey rsa:2048 -nodes -days 365 -subj /CN=ippool -keyout tls.key -out tls.crt' +
  ' && kubectl create secret tls certificate --cert=tls.crt --key=tls.key';

/** The manual's installation, in the form for one machine. */
const installOf = (form: Form) => `${INSTALL.replace('cluster.yaml', `${form}.yaml`)} --set antiAffinity=preferred`;

async function installReleased(cluster: Cluster, form: Form, namespace: string, flags = ''): Promise<Installation> {
  const hook = form === 'sidecar' ? `--set 'hypervisor.containers[0].args={hypervisor,${RELEASED_HOOK}}'` : '';
  const install = `cd /srv/released; ${installOf(form)} --set image.tag=${RELEASED_TAG} ${hook} ${flags}`;
  const site = await Installation.make(cluster, form, namespace, install);
  site.hasReleasedHook = true;
  return site;
}

const applyOnOneMachine = APPLY.replace('sed ', "sed -e 's,kubernetes.io/hostname,absent,' -e ");
const WITHOUT_TLS = '--set etcd.insecure=true';
/** Adapts a line of the manual to an etcd that stays without TLS. */
const withoutTls = (line: string) =>
  line.replaceAll('--reuse-values', `$& ${WITHOUT_TLS}`).replaceAll('https://', 'http://');

if (IS_FULL_SIZE) describe('ippool in Kubernetes', { skip: missingCluster() }, testInPods);

function testInPods(): void {
  let cluster: Cluster;
  let site: Installation;
  before(async () => {
    cluster = await Cluster.make();
  });
  after(() => cluster?.stop());

  for (const form of FORMS) {
    describe(`the chart with values/${form}.yaml`, () => {
      before(async () => {
        const folder = form === 'single' ? '--set settings.data=/var/lib/ippool/db' : '';
        site = await Installation.make(cluster, form, form, `${installOf(form)} ${folder}`);
        await site.startVm();
      });

      it(`doctor and status --check find nothing wrong in the pod (${form})`, () => site.assertHealthy());

      if (form === 'cluster') testMemberReplacement();
      if (form === 'sidecar') testHypervisor();

      it(`a restore brings back the state of the backup, and VMs start again (${form})`, async () => {
        await site.run(...BACK_UP);
        const saved = { ...site.addresses };
        await site.startVm();

        await site.run(...(form === 'cluster' ? RESTORE_ETCD : RESTORE_VOLUME), ...START);
        site.addresses = saved;
        await site.startVm();
        await site.assertPool();
      });
    });

    it(`an upgrade from the chart of the previous release with --reuse-values keeps every address (${form})`, async () => {
      site = await installReleased(cluster, form, `released-${form}`);
      await site.startVm();

      const upgrade = async () => {
        await site.run(...UPGRADE);
        await site.untilRolledOut();
      };
      await (form === 'cluster' ? site.whileVmsStart(upgrade) : upgrade());
      assert.ok(!(await site.run(`kubectl get pods -o 'jsonpath={..spec..image}'`)).includes(RELEASED_TAG));

      site.hasReleasedHook = false;
      await site.startVm();
      await site.assertPool();
    });
  }

  it("the manual's steps give certificates to an etcd that the previous release has installed without TLS, and keep every address", async () => {
    site = await installReleased(cluster, 'cluster', 'released-tls', WITHOUT_TLS);
    await site.startVm();
    assert.match(await keysForStranger(), /ippool/);
    await assertUpgradeStops();

    await site.run(...SWITCH_TO_TLS);
    await site.untilRolledOut();
    await site.startVm();
    await assertThreeMembers();
    assert.equal(await keysForStranger(), '');
    await assert.rejects(site.run(withoutTls(UPGRADE[0])), /remove the value etcd.insecure/);
  });

  it("the cluster's manifest starts with the manual's certificate", async () => {
    site = await Installation.make(
      cluster,
      'cluster',
      'own-certificate',
      [...CREATE_ETCD_CERTIFICATE, applyOnOneMachine].join(' && '),
    );
    await site.startVm();
    await assertThreeMembers();
  });

  it('a dead member of an etcd that the previous release has installed without TLS is replaced while VMs start', async () => {
    site = await installReleased(cluster, 'cluster', 'released-member', WITHOUT_TLS);
    await site.startVm();
    await loseMember();

    await site.whileVmsStart(async () => {
      await site.run(NAME_MEMBERS, withoutTls(REPLACE_MEMBER));
      await site.untilRolledOut();
    });
    await assertThreeMembers();
  });

  it('a manifest installs ippool without Helm, and its volume outlasts the pod', async () => {
    site = await Installation.make(cluster, 'single', 'manifest', APPLY.replace('cluster.yaml', 'single.yaml'));
    await site.startVm();

    await site.run('kubectl rollout restart statefulset ippool');
    await site.untilRolledOut();
    await site.startVm();
    await site.assertPool();
  });

  for (const setting of ['settings.tls-auto=true', 'tls.secret=certificate']) {
    it(`doctor, status --check, and a backup reach a server with TLS (${setting})`, async () => {
      const install = `${CREATE_CERTIFICATE} && ${installOf('single')} --set ${setting}`;
      site = await Installation.make(cluster, 'single', setting.replaceAll(/\W/g, '-'), install);
      await site.assertHealthy();
      await site.run(...BACK_UP);
    });
  }

  /** Asserts that neither Helm nor the manifest gives TLS to the pods of an etcd that has none. */
  async function assertUpgradeStops(): Promise<void> {
    const generations = `kubectl get statefulset -o 'jsonpath={..generation}'`;
    const state = () => site.run(generations, 'helm history ippool', 'kubectl get secret --output name');
    const earlier = await state();
    await assert.rejects(
      site.run(`${UPGRADE[0]} --set etcd.insecure=false`),
      /Nothing was changed.*Give etcd certificates/,
    );
    await assert.rejects(
      site.run(`${APPLY} --dry-run=server`),
      /"ippool".*Forbidden[^]*"ippool-etcd".*Forbidden|"ippool-etcd".*Forbidden[^]*"ippool".*Forbidden/,
    );
    assert.equal(await state(), earlier);
  }

  /** Returns what etcdctl reads without a certificate, at either port and with either scheme. */
  function keysForStranger(): Promise<string> {
    const get = `/srv/etcd/usr/bin/etcdctl --insecure-skip-tls-verify --command-timeout 2s get --prefix --keys-only ''`;
    return site.run(
      `ip=$(kubectl get pod ippool-etcd-0 -o 'jsonpath={.status.podIP}')`,
      `for url in http{,s}://$ip:{2379,2380}; do ${get} --endpoints $url 2>/dev/null || true; done`,
    );
  }

  async function loseMember(): Promise<void> {
    await site.run('kubectl delete pvc/data-ippool-etcd-0 pod/ippool-etcd-0');
    await cluster.until(`kubectl get pod ippool-etcd-0 -o 'jsonpath={..exitCode}' | grep '[1-9]'`);
  }

  async function assertThreeMembers(): Promise<void> {
    const members = await site.run('kubectl exec ippool-etcd-0 -- etcdctl member list');
    assert.equal(members.match(/, started, /g)?.length, 3);
    await site.run('kubectl exec ippool-etcd-0 -- etcdctl endpoint health --cluster');
    await site.assertPool();
  }

  function testMemberReplacement(): void {
    it('etcd member 0 is replaced after it has lost its volume, while VMs start and the other members keep running', async () => {
      const containers = `kubectl get pod ippool-etcd-{1,2} -o 'jsonpath={..containerID}'`;
      const healthy = await site.run(containers);
      await loseMember();

      await site.whileVmsStart(async () => {
        const wrongNames = 'lost=ippool-etcd-2 healthy=ippool-etcd-1';
        await assert.rejects(site.run(wrongNames, REPLACE_MEMBER), /unhealthy cluster/);
        await site.run(NAME_MEMBERS, REPLACE_MEMBER);
        await site.untilRolledOut();
      });
      assert.equal(await site.run(containers), healthy);
      await assertThreeMembers();
    });
  }

  function testHypervisor(): void {
    /** Waits until the guest answers, and returns its allocation. */
    async function bootedGuest() {
      const pod = await site.run(`kubectl get pod ippool-0 -o 'jsonpath={.status.podIP}'`);
      const shown = await cluster.until(`echo ip address show eth0 | timeout 10 busybox nc ${pod} 2323 | grep 'inet '`);
      const allocation = (await site.allocations()).find(({ vm_id }) => vm_id === 'guest');
      assert.equal(/inet ([\d.]+)/.exec(shown)?.[1], allocation?.ip);
      return allocation!;
    }

    it("the sample sidecar's hypervisor boots a guest with the address from the hook, which saves its response", async () => {
      await bootedGuest();
      await site.run(`kubectl exec ippool-0 -c hypervisor -- find /dev/shm -name 'guest,*.json' | grep .`);
    });

    it("the sample sidecar's hypervisor can write temporary files", async () => {
      await site.run('kubectl exec ippool-0 -c hypervisor -- mktemp');
    });

    it("the sample sidecar's hypervisor has time to stop its guest, and can still release the address", async () => {
      const earlier = await bootedGuest();
      await site.run('kubectl rollout restart statefulset ippool');
      await site.untilRolledOut();
      assert.notEqual((await bootedGuest()).allocated_at, earlier.allocated_at);
    });
  }
}
