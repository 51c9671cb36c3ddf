// Causes each problem that `ippool status` can list, and follows the advice that it prints.
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statfsSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { ATTENTION_SEVERITIES } from '../../src/client/attention.ts';
import { PoolError } from '../../src/errors.ts';
import { disputeFor } from '../../src/pool/reservation/disputes.ts';
import { fakeProvider } from '../../src/provider/fake/provider.ts';
import { FakeSite } from '../../src/provider/fake/site.ts';
import { Cluster } from '../../src/service/cluster/cluster.ts';
import { DAY_MS, HOUR_MS } from '../../src/base/time-units.ts';
import { AMS, subnet } from '../service/cloud/discovery/lab.ts';
import { keyOf } from '../service/cloud/proposals/site.ts';
import { macOf, startSite } from '../service/hosts/site.ts';
import { FakeMembership, member, UNPROBED } from '../support/fake-membership.ts';
import { SCOPE } from '../support/service.ts';
import { ippool } from './in-process.ts';

/**
 * A healthy cluster of three nodes. The problems befall vm1 at 10.9.0.2 on hv1. The bystanders are vm2 on hv2, a VM of a host that only
 * runs scripts, and the VMs of another VRF, which have the same addresses.
 */
async function start(t: TestContext) {
  const membership = new FakeMembership([1, 2, 3].map((n) => member(`${n}`, { node: `hv${n}` })));
  const cluster = new Cluster({ membership, node: 'hv2', name: '100', ownsMembers: true, ...UNPROBED });
  const cloud = new FakeSite(Date.now);
  const fake = {
    name: 'fake',
    settings: {},
    create: (_, context) => fakeProvider(cloud, { ...context, now: Date.now }),
  };
  const site = await startSite(t, {
    cidr: '10.9.0.0/24',
    cluster,
    providerAccess: { types: { fake: () => Promise.resolve(fake) } },
  });
  Object.defineProperty(site.app.health, 'isCluster', { value: true });
  const { admin, app } = site;
  await admin.networks.update('lan', { ranges: ['10.9.0.2-10.9.0.49'] });
  const [hv1, hv2] = [await site.register(1), await site.register(2)];
  await hv1.declare(1);
  await hv2.declare(2);
  await admin.allocations.create({ network: 'lan', vm_id: 'micro', host: 'hv9' });
  await admin.networks.add({ name: 'plain', cidr: '10.8.0.0/29' });
  for (const cidr of ['10.8.0.0/24', '10.9.0.0/24']) {
    const { id } = await admin.networks.add({ cidr, vrf: 'blue' });
    for (const vm_id of ['blue1', 'blue2']) await admin.allocations.create({ network: id, vm_id });
  }
  const env = {
    IPPOOL_SERVER: site.url,
    IPPOOL_TOKEN: (await admin.tokens.create({ name: 'u', role: 'admin' })).secret,
  };
  const run = (line: string, columns?: number) => ippool(line.replaceAll("'", '').split(' '), { env, columns });
  const problems = async () =>
    (JSON.parse((await run('status --json')).stdout) as { attention: Record<string, string>[] }).attention;
  const bystanders = () => Promise.all(['vm2', 'micro', 'blue1', 'blue2'].map((id) => admin.vms.get(id)));
  const silenceHv1 = async () => {
    app.pass(HOUR_MS);
    await hv2.report();
  };
  const see = async (...seen: { ip: string; mac: string }[]) => {
    await hv1.client.hosts.reportSightings('hv1', {});
    app.pass(40_000);
    await hv1.client.hosts.reportSightings('hv1', {
      seen: seen.map((each) => ({ ...each, vrf: 'default', source: 'neighbor', age: 0 })),
    });
    await hv1.report();
    await hv2.report();
    await admin.drift.summary({});
  };
  return { ...site, t, env, cloud, membership, hv1, hv2, run, problems, bystanders, silenceHv1, see };
}
type Site = Awaited<ReturnType<typeof start>>;

interface Problem {
  readonly cause: (site: Site) => unknown;
  /** What the advised command must print. Without it, the command must end the problem. */
  readonly shows?: RegExp;
  /** Flags that the command needs only because this service has no TLS and no node of its own. */
  readonly flags?: string;
  /** A VM for which `why` must fail. */
  readonly vm?: string;
}

const PLACEHOLDERS = { HOST: 'hv2', MAC: macOf(9), NAME: 'hv3', NETWORK: 'lan' };
const GUEST = { vrf: 'default', ip: '10.9.0.2', mac: macOf(1) };
const seeRival = ({ see }: Site) => see({ ip: '10.9.0.2', mac: macOf(7) });
const stopMember = ({ membership: { members } }: Site, at: number) =>
  (members[at] = { ...members[at], state: undefined });
const markLeak = async ({ admin }: Site) => {
  await admin.allocations.create({ network: 'plain', vm_id: 'gone', host: 'hv8' });
  await admin.reconcile({ live: [], host: 'hv8', dry_run: true, force: true });
};

const PROBLEMS: Record<string, Problem> = {
  replaced_service: {
    cause: ({ app }) => (app.health.replacedServices = [{ url: 'https://old:8080', has_stepped_down: false }]),
    shows: /Old service.*old:8080.*\n.*→/,
  },
  address_conflict: { cause: seeRival, shows: /10\.9\.0\.2.*52:54:00:00:00:07/s, vm: 'vm1' },
  critical_drift: { cause: ({ see }) => see({ ip: '10.9.0.33', mac: macOf(7) }), shows: /10\.9\.0\.33/ },
  disputed_address: {
    cause: ({ app: { gate, clock } }) => {
      const dispute = disputeFor({ ip: '10.9.0.2', vm_id: 'loser', nic: '', allocated_at: clock.now });
      return gate.commit([
        { type: 'reservation_added', network: 'default', ...dispute, at: clock.now, actor: 'ippool', request_id: 'r' },
      ]);
    },
    vm: 'vm1',
  },
  duplicate_mac: {
    cause: async ({ admin }) => {
      for (const vm_id of ['original', 'clone'])
        await admin.allocations.create({ network: 'plain', vm_id, mac: macOf(8) });
    },
    vm: 'original',
  },
  cluster_unknown: {
    cause: ({ t, membership }) =>
      t.mock.method(membership, 'cluster', () => Promise.reject(new PoolError('store_unavailable', 'etcd is slow'))),
    shows: /etcd is slow/,
  },
  member_unhealthy: { cause: (site) => stopMember(site, 2), shows: /hv3.*does not respond/ },
  database_nearly_full: {
    cause: ({ membership: { members } }) =>
      (members[0] = { ...members[0], state: { ...members[0].state, bytes: 8000, bytesInUse: 8000 } }),
    shows: /hv1.*NEARLY FULL/,
  },
  // Only a node that setup has made can invite another. test/real-host/cluster-guide.integration.test.ts does that.
  two_nodes: {
    cause: ({ membership }) => membership.members.pop(),
    flags: ' --help',
    shows: /Usage: ippool cluster invite/,
  },
  host_token_refused: {
    cause: ({ clientWith }) => assert.rejects(clientWith().hosts.report('made-up', { bindings: [] })),
    flags: ' --url https://ippool.example.com',
    shows: /ippool setup/,
  },
  hosts_awaited: { cause: ({ restore }) => restore(), shows: /hv1.*restore/s },
  hosts_offline: { cause: ({ silenceHv1 }) => silenceHv1(), shows: /hv1.*offline/, vm: 'vm1' },
  hosts_not_in_step: {
    cause: ({ hv1 }) => hv1.report({ problems: ['dnsmasq is not running'] }),
    shows: /hv1.*dnsmasq is not running/s,
  },
  wrong_lease: {
    cause: async ({ hv1 }) => {
      await hv1.report({ reports_guests: true });
      const state = {
        guest: 'running',
        lease: 'never',
        answer: null,
        other_lease: { server: '10.9.0.1', ip: '10.9.0.97' },
      };
      await hv1.client.hosts.reportGuests('hv1', { addresses: [{ ...GUEST, ...state }] });
    },
    shows: /gave it 10\.9\.0\.97\n.*--keep-dhcp/,
    vm: 'vm1',
  },
  port_filter: {
    cause: ({ hv1 }) =>
      hv1.report({ filter: [{ ...GUEST, vm_id: 'vm1', kind: 'address', ip: '10.9.0.3', blocked: true }] }),
    shows: /broken.*10\.9\.0\.3/,
    vm: 'vm1',
  },
  guest_problem: {
    cause: ({ hv1 }) =>
      hv1.report({
        inventory: [
          {
            vm_id: 'ct',
            vmid: '201',
            kind: 'container',
            name: 'ct',
            host: 'hv1',
            addresses: [{ ...GUEST, mac: macOf(7) }],
          },
        ],
      }),
    shows: /10\.9\.0\.2 is claimed by/,
    vm: 'vm1',
  },
  vms_on_dead_host: { cause: ({ run }) => run('host declare-dead hv1 --force'), vm: 'vm1' },
  vms_on_unknown_host: { cause: ({ run }) => run('vm set stray -n lan --mac auto --host HV1'), vm: 'stray' },
  networks_full: { cause: ({ run }) => run('allocate -n plain -k 6'), shows: /10\.8\.0\.0\/29.*100/ },
  networks_nearly_full: { cause: ({ run }) => run('allocate -n plain -k 5'), shows: /10\.8\.0\.0\/29.*83/ },
  vms_missing: { cause: markLeak, shows: /gone.*hv8/ },
  proposals_pending: {
    cause: async ({ cloud, admin, app }) => {
      cloud.put(AMS, { kind: 'network', id: 'n', cidrs: [] }, subnet(1));
      await admin.providers.set({ name: 'lab', type: 'fake', interval_seconds: 0 });
      await app.providers.sync(SCOPE, 'lab');
      await app.syncs.idle();
      await admin.proposals.propose({
        kind: 'tag_subnet',
        observation: keyOf('s1'),
        tags: { team: 'web' },
        dry_run: false,
      });
    },
    shows: /pending/,
  },
};

describe('the problems of ippool status', () => {
  it('every kind of problem in ippool status has a test and a row in the manual', () => {
    const kinds = Object.keys(ATTENTION_SEVERITIES).sort();
    assert.deepEqual(Object.keys(PROBLEMS).sort(), kinds);
    const page = readFileSync(new URL('../../docs/reference/health-checks.md', import.meta.url), 'utf8');
    assert.deepEqual(
      kinds.filter((kind) => !page.includes(`\`${kind}\``)),
      [],
    );
  });

  for (const [kind, { cause, shows, vm, flags = '' }] of Object.entries(PROBLEMS)) {
    it(`the CLI reports the problem ${kind}, and suggests a command that ${shows ? 'explains' : 'ends'} the problem without harming other VMs`, async (t) => {
      const site = await start(t);
      const { run, problems, bystanders } = site;
      const before = await bystanders();
      await cause(site);
      const found =
        (await problems()).find((each) => each.kind === kind) ?? assert.fail(JSON.stringify(await problems()));
      const isNote = found.severity === 'note';
      const checked = await run('status --check');
      assert.deepEqual(
        [checked.code, checked.stdout.split('→').length - 1],
        isNote ? [0, 0] : [1, 1],
        checked.stdout + checked.stderr,
      );
      if (!isNote)
        assert.match(
          (await run('doctor --memory', 200)).stdout,
          /Site +the service lists 1 problem\n +→ ippool status/,
        );
      if (vm !== undefined) assert.equal((await run(`why ${vm}`)).code, 1);

      const [, advised = ''] = /→ ippool (.*)/.exec((await run('status', 200)).stdout) ?? [];
      const { code, stdout, stderr } = await run(
        (advised + flags).replaceAll(/\b[A-Z]+\b/g, (word) => PLACEHOLDERS[word]),
        400,
      );
      assert.notEqual(code, 2, stderr);
      if (shows) assert.match(stdout + stderr, shows);
      else assert.deepEqual(await problems(), [], stderr);
      assert.deepEqual(await bystanders(), before);
    });
  }

  it('ippool status reports no problem for devices such as a router or a laptop, or for a host that allocates without an agent', async (t) => {
    const { run, see } = await start(t);
    await see({ ip: '10.9.0.1', mac: macOf(6) }, { ip: '10.9.0.77', mac: macOf(7) });
    assert.deepEqual(await run('status --check'), { code: 0, stdout: '', stderr: '' });
    assert.match((await run('status')).stdout, /Nothing needs attention/);
    assert.doesNotMatch((await run('check --severity info')).stdout, /hv9/);
    assert.equal((await run('why micro')).code, 0);
  });

  it("ippool status warns if a VM's host has no agent and looks like another name for a known host, such as hv1.example.com for hv1", async (t) => {
    const { run, admin } = await start(t);
    await admin.allocations.create({ network: 'lan', vm_id: 'stray', host: 'hv1.example.com' });
    for (const line of ['status --check', 'check --severity info'])
      assert.match((await run(line)).stdout, /hv1\.example\.com/);
  });

  it('status reports a powered-off machine as one problem, although both its agent and its cluster node are down', async (t) => {
    const site = await start(t);
    const { run, problems, register, hv1, silenceHv1 } = site;
    await register(3);
    await silenceHv1();
    await hv1.report();
    stopMember(site, 2);
    assert.deepEqual(
      (await problems()).map(({ kind }) => kind),
      ['member_unhealthy', 'hosts_offline'],
    );
    assert.match(
      (await run('status', 200)).stdout,
      /attention:\n +error: Hosts whose agent is offline: 1\. Start hv3 .*\n.*\n$/,
    );
    assert.equal(
      (await run('status --check')).stdout,
      'error hosts_offline: Hosts whose agent is offline: 1 (hv3)\n  → Start hv3 soon, because the cluster is short of a member too: ippool host list\n',
    );
    assert.match((await run('status --check --ignore hosts_offline')).stdout, /^error member_unhealthy/);
    assert.equal((await run('status --check --ignore hosts_offline,member_unhealthy')).code, 0);
  });

  it('ippool status warns about a VM that has been a leak suspect for over a day, until the VM requests its address again', async (t) => {
    const site = await start(t);
    await markLeak(site);
    site.app.pass(DAY_MS + HOUR_MS);
    for (const agent of [site.hv1, site.hv2]) await agent.report();
    assert.match((await site.run('status --check')).stdout, /^warning vms_missing/);
    await site.run('allocate -n plain --vm gone');
    assert.equal((await site.run('status --check')).code, 0);
  });

  it("status shows only a tenant's own problems, even if another tenant has a VM with the same ID", async (t) => {
    const { run, admin } = await start(t);
    const codes = [];
    for (const [name, macs] of [
      ['red', [1, 1]],
      ['green', [1, 2]],
    ] as const) {
      await run(`tenant set ${name} --vrf ${name}`);
      const { id } = await admin.networks.add({ cidr: '10.7.0.0/24', vrf: name });
      for (const [at, mac] of macs.entries())
        await admin.allocations.create({ network: id, vm_id: `web${at}`, mac: macOf(mac) });
      const { secret } = await admin.tokens.create({ name, role: 'viewer', tenant: name });
      for (const line of ['status --check', 'why web0', 'check'])
        codes.push((await run(`${line} --token ${secret}`)).code);
    }
    assert.deepEqual(codes, [1, 1, 1, 0, 0, 0]);
  });
});

describe('ippool status --check', () => {
  it('status --check fails if it cannot read the list of problems', async (t) => {
    const { run, hv1 } = await start(t);
    for (const flags of [`--token ${hv1.token}`, '--token wrong', '--server unix:/nonexistent/ippool.sock']) {
      const { code, stderr } = await run(`status --check ${flags}`);
      assert.ok(code > 0 && stderr !== '', flags);
    }
  });

  it("status --check reports a node's full disk, even while the service is unreachable", async (t) => {
    const dir = mkdtempSync(join(tmpdir(), 'ippool-check-'));
    t.after(() => rmSync(dir, { recursive: true }));
    const made = await ippool(
      `cluster init --node-id 1 --cluster-id 100 --raft-addr 127.0.0.1:5001 --single-node --data-dir ${dir}`.split(' '),
    );
    assert.equal(made.code, 0, made.stderr);
    const { bavail, bsize } = statfsSync(dir);
    mkdirSync(join(dir, 'etcd'));
    writeFileSync(join(dir, 'etcd/db'), '');
    truncateSync(join(dir, 'etcd/db'), 2 * bavail * bsize); // a file with a hole needs no space
    const env = {
      IPPOOL_SERVER: `unix:${dir}/none`,
      IPAM_CLUSTER_MODE: 'true',
      IPAM_CONFIG_FILE: join(dir, 'cluster.json'),
    };
    const { code, stdout, stderr } = await ippool(['status', '--check'], { env });
    assert.equal(code, 3, stderr);
    assert.match(stdout, /^error disk_space: Free space: /);
    assert.equal((await ippool(['status', '--check', '--ignore', 'disk_space'], { env })).stdout, '');
  });

  it('status --check reports an offline host even if its check of the local disk space cannot run', async (t) => {
    const { env, silenceHv1 } = await start(t);
    await silenceHv1();
    const { stdout } = await ippool(['status', '--check', '--ignore', 'certificate'], {
      env: { ...env, IPPOOL_CONFIG: '/nonexistent' },
    });
    assert.match(stdout, /^warning disk_space: Not checked: .*\n.*\nerror hosts_offline/);
  });

  it('status --check lists the valid problem codes if told to ignore an unknown code', async (t) => {
    const { code, stderr } = await (await start(t)).run('status --check --ignore backups');
    assert.equal(code, 2);
    assert.match(stderr, /no code backups; the codes are .*backup\b/);
  });
});
