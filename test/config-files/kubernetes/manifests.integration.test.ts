import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { helm, missingHelm } from '../../support/programs/helm.ts';
import { previousRelease } from '../../support/programs/releases.ts';
import { missingProgram } from '../../support/programs/tools.ts';
import { faultsOfFields } from './fields.ts';
import {
  CHART,
  FOLDER,
  type KubernetesObject,
  MANIFESTS,
  manifestText,
  objectsIn,
  render,
  statefulSets,
} from './manifest.ts';
import { violationsOf } from './restricted.ts';
import type { ServiceMonitor } from './service-monitor.ts';

const manifests = MANIFESTS.map((name) => ({
  name,
  objects: objectsIn(readFileSync(`${FOLDER}${name}.yaml`, 'utf8')),
}));
const FULL = fileURLToPath(new URL('./full.yaml', import.meta.url));

/** What the chart makes of the values of a manifest, and of some more. */
async function objectsOf(name: (typeof MANIFESTS)[number], settings: string): Promise<readonly KubernetesObject[]> {
  return objectsIn(await render(['--values', `${FOLDER}values/${name}.yaml`, '--set', settings]));
}

function podOf(objects: readonly KubernetesObject[]) {
  const set = statefulSets(objects).find(({ metadata }) => metadata?.name === 'ippool');
  return set?.spec?.template.spec ?? assert.fail();
}

describe('config/kubernetes', { skip: missingHelm() }, () => {
  it('the Helm chart passes helm lint --strict', async () => {
    assert.match(await helm(['lint', '--strict', CHART]), / 0 chart\(s\) failed/);
  });

  for (const { name, objects } of manifests) {
    it(`${name}.yaml matches the rendered Helm chart (to update it: npm run manifests)`, async () => {
      assert.ok(readFileSync(`${FOLDER}${name}.yaml`, 'utf8') === (await manifestText(name)));
    });

    it(`the pods in ${name}.yaml meet PodSecurity's restricted level, and have read-only files`, () => {
      for (const { spec } of statefulSets(objects)) {
        const pod = spec?.template.spec;
        assert.ok(pod);
        assert.deepEqual(violationsOf(pod), []);
        for (const { securityContext } of [...pod.containers, ...(pod.initContainers ?? [])]) {
          assert.equal(securityContext?.readOnlyRootFilesystem, true);
        }
      }
    });
  }

  it('the Helm chart renders only valid Kubernetes fields, with every chart setting', async () => {
    const rendered = [...manifests.flatMap(({ objects }) => objects), ...objectsIn(await render(['--values', FULL]))];
    assert.deepEqual(faultsOfFields(rendered), []);
  });

  it('the Helm chart can give its pods an AWS or Azure workload identity, and no manifest contains a Secret', async () => {
    const objects = objectsIn(await render(['--values', FULL]));
    const { metadata } = objects.find(({ kind }) => kind === 'ServiceAccount') ?? assert.fail();
    assert.match(metadata.annotations?.['eks.amazonaws.com/role-arn'] ?? '', /^arn:/);
    const [set] = statefulSets(objects);
    assert.equal(set?.spec?.template.spec?.serviceAccountName, metadata.name);
    assert.equal(set?.spec?.template.metadata?.labels?.['azure.workload.identity/use'], 'true');
    assert.ok(![...objects, ...manifests.flatMap((each) => each.objects)].some(({ kind }) => kind === 'Secret'));
  });

  it('the checks of Kubernetes manifests detect an unknown field and an added privilege', () => {
    const [set] = statefulSets(manifests[0]?.objects ?? []);
    const pod = set?.spec?.template.spec;
    const [container] = pod?.containers ?? [];
    assert.ok(set?.spec && pod && container);
    const changed = (change: object) => ({ ...pod, containers: [{ ...container, ...change }] });
    const probe = { ...set, spec: { ...set.spec, template: { spec: changed({ livenesProbe: {} }) } } };
    assert.match(faultsOfFields([probe as KubernetesObject]).join(), /livenesProbe.* does not exist/);
    const securityContext = { ...container.securityContext, allowPrivilegeEscalation: true, capabilities: {} };
    const violations = ['ippool: allowPrivilegeEscalation', 'ippool: capabilities'];
    assert.deepEqual(violationsOf(changed({ securityContext })), violations);
    assert.deepEqual(violationsOf({ ...pod, hostNetwork: true, volumes: [{ name: 'a', hostPath: { path: '/' } }] }), [
      'hostNetwork',
      'volume a',
    ]);
  });

  it('the Helm chart refuses unknown settings, and several nodes without a shared database', async () => {
    for (const [setting, message] of [
      ['ectd.included=true', /'ectd' not allowed/],
      ['replicas=2', /database that they share/],
      ['etcd.endpoints={http://a},postgres.secret=b', /only one of/],
    ] as const) {
      await assert.rejects(render(['--set', setting]), message);
    }
  });

  it('the Helm chart passes the numbers of a values file to the server as they are written', async () => {
    const [set] = statefulSets(objectsIn(await render(['--values', FULL])));
    const { args = [] } = set?.spec?.template.spec?.containers[0] ?? {};
    assert.ok(args.includes('--compact-bytes=33554432'), args.join(' '));
  });

  it("etcd.quotaGiB raises the quota of the chart's etcd", async () => {
    const objects = await objectsOf('cluster', 'etcd.quotaGiB=8');
    assert.match(JSON.stringify(objects), /"--quota-backend-bytes=8589934592"/);
  });

  it('a change of etcd.initialState reaches a ConfigMap, and restarts no pod', async () => {
    const before = manifests.find(({ name }) => name === 'cluster')!.objects;
    const after = await objectsOf('cluster', 'etcd.initialState=existing,etcd.tls=ippool-etcd-tls');
    assert.deepEqual(statefulSets(after), statefulSets(before));
    assert.deepEqual(after.find(({ kind }) => kind === 'ConfigMap')?.data, { initialState: 'existing' });
  });

  for (const setting of ['etcd.tls=certificate', 'etcd.insecure=true']) {
    it(
      `with ${setting}, the members are those of the previous release, so that an upgrade restarts none`,
      { skip: missingProgram(previousRelease) },
      async () => {
        const values = ['--values', `${FOLDER}values/cluster.yaml`, '--set', `etcd.image=etcd,${setting}`];
        const membersIn = (text: string) =>
          statefulSets(objectsIn(text)).find(({ metadata }) => metadata?.name === 'ippool-etcd');
        assert.deepEqual(
          membersIn(await render(values)),
          membersIn(await helm(['template', 'ippool', previousRelease('config/kubernetes/ippool'), ...values])),
        );
      },
    );
  }

  it('a value sets how long a pod may take to stop, and the sample sidecar has time to stop its VMs', () => {
    const seconds = manifests.map(({ objects }) => podOf(objects).terminationGracePeriodSeconds);
    assert.deepEqual(seconds, [20, 20, 120]);
  });

  for (const { name, objects } of manifests) {
    it(`in maintenance, the pod of ${name}.yaml keeps its volumes and variables, but runs no server, probe, or hypervisor`, async () => {
      const usual = podOf(objects);
      const [server] = usual.initContainers ?? usual.containers;
      const pod = podOf(await objectsOf(name, 'maintenance=true'));
      assert.deepEqual([pod.initContainers, pod.containers.length, violationsOf(pod)], [undefined, 1, []]);

      const [idle] = pod.containers;
      assert.deepEqual([idle.image, idle.volumeMounts, idle.env], [server.image, server.volumeMounts, server.env]);
      assert.match(idle.command?.join(' ') ?? '', /sleep/);
      assert.deepEqual(
        Object.keys(idle).filter((field) => /Probe|args|restartPolicy/.test(field)),
        [],
      );
    });
  }

  it("variables lead commands in the pod to the server's TLS and database, and a flag wins over the value env", async () => {
    const settings = 'settings.tls-auto=true,settings.etcd-prefix=a,env[0].name=IPPOOL_ETCD_PREFIX,env[0].value=b';
    const [{ args = [], env = [] }] = podOf(await objectsOf('cluster', settings)).containers;
    const valuesOf = (variable: string) => env.filter(({ name }) => name === variable).map(({ value }) => value);
    assert.ok(args.includes(`--etcd=${valuesOf('IPPOOL_ETCD').join()}`));
    assert.deepEqual(['IPPOOL_TLS_AUTO', 'IPPOOL_ETCD_PREFIX'].map(valuesOf), [['true'], ['a']]);
  });

  it('a certificate and an etcd in the value settings reach commands in the pod too', async () => {
    const settings = 'settings.tls-cert=/cert,settings.tls-key=/key,settings.etcd=http://etcd:2379';
    const [{ env = [] }] = podOf(await objectsOf('single', settings)).containers;
    assert.deepEqual(env.slice(1), [
      { name: 'IPPOOL_ETCD', value: 'http://etcd:2379' },
      { name: 'IPPOOL_TLS_CERT', value: '/cert' },
      { name: 'IPPOOL_TLS_KEY', value: '/key' },
    ]);
  });

  it('endpoints of etcd stay text, even if they look like YAML', async () => {
    const [{ args = [] }] = podOf(await objectsOf('single', 'etcd.endpoints[0]=http://etcd:2379 #a')).containers;
    assert.ok(args.includes('--etcd=http://etcd:2379 #a'), args.join(' '));
  });

  it('the ServiceMonitor uses https whenever the server does, and a value replaces its tlsConfig', async () => {
    const scrapeWith = async (settings: string) => {
      const objects = await objectsOf('single', `serviceMonitor.token=viewer,${settings}`);
      const monitor = objects.find(({ kind }) => kind === 'ServiceMonitor') as ServiceMonitor;
      const [{ scheme, tlsConfig }] = monitor.spec.endpoints;
      return [scheme, tlsConfig?.ca];
    };
    const ownCa = 'serviceMonitor.tlsConfig.ca.configMap.name=ca';

    assert.deepEqual(await scrapeWith('settings.tls-auto=false'), [undefined, undefined]);
    assert.deepEqual(await scrapeWith('settings.tls-auto=true'), ['https', undefined]);
    assert.deepEqual(await scrapeWith(`settings.tls-auto=true,${ownCa}`), ['https', { configMap: { name: 'ca' } }]);
    assert.deepEqual(await scrapeWith('tls.secret=tls'), ['https', { secret: { name: 'tls', key: 'ca.crt' } }]);
    assert.deepEqual(await scrapeWith(`tls.secret=tls,${ownCa}`), ['https', { configMap: { name: 'ca' } }]);
  });

  it(
    'the Helm chart renders the same with the values.yaml of the previous release, which --reuse-values puts in place of its own',
    { skip: missingProgram(previousRelease) },
    async (t) => {
      const chart = mkdtempSync(join(tmpdir(), 'ippool-chart-'));
      t.after(() => rmSync(chart, { recursive: true }));
      cpSync(CHART, chart, { recursive: true });
      cpSync(previousRelease('config/kubernetes/ippool/values.yaml'), join(chart, 'values.yaml'));

      // A release may update etcd, and a new certificate would differ each time.
      const sameEtcd = ['--set', 'etcd.image=etcd,etcd.tls=certificate'];
      for (const file of [FULL, ...MANIFESTS.map((name) => `${FOLDER}values/${name}.yaml`)]) {
        const values = ['--values', file, ...sameEtcd];
        assert.equal(await helm(['template', 'ippool', chart, ...values]), await render(values));
      }
    },
  );

  it('the Helm chart has the same version as ippool', () => {
    const { version } = JSON.parse(readFileSync(new URL('../../../package.json', import.meta.url), 'utf8')) as {
      version: string;
    };
    const chart = readFileSync(`${CHART}/Chart.yaml`, 'utf8');
    assert.deepEqual(
      [...chart.matchAll(/^(?:v|appV)ersion: (.*)$/gm)].map(([, found]) => found),
      [version, version],
    );
  });
});
