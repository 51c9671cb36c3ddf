// Causes each problem that `ippool status` can list, and follows the advice that it prints.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import { ATTENTION_SEVERITIES } from '../../src/client/attention.ts';
import { PoolError } from '../../src/base/errors.ts';
import { disputeFor } from '../../src/core/pool/reservation/disputes.ts';
import { fakeProvider } from '../../src/features/clouds/provider/fake/provider.ts';
import { FakeSite } from '../../src/features/clouds/provider/fake/site.ts';
import { Cluster } from '../../src/features/cluster/members/cluster.ts';
import { DAY_MS, HOUR_MS } from '../../src/base/time-units.ts';
import { AMS, subnet } from '../features/clouds/service/discovery/lab.ts';
import { keyOf } from '../features/clouds/service/proposals/site.ts';
import { macOf, startSite } from '../features/hypervisors/hosts/site.ts';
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
  // Stands for `serve --dnsmasq`, which test/features/hypervisors/agent/guests/why.integration.test.ts runs with a real dnsmasq.
  const dhcp = {
    serves: () => false,
    faults: [],
    needsOf: () => [],
    nameFaultAt: () => undefined,
    leasedAddresses: () => new Set(),
  };
  const site = await startSite(t, {
    localDhcp: dhcp,
    cidr: '10.9.0.0/24',
    cluster,
    providerAccess: { types: { fake: () => Promise.resolve(fake) } },
  });
  Object.defineProperty(site.app.health, 'isCluster', { value: true });
  const { admin, app } = site;
  await admin.networks.update('lan', { ranges: ['10.9.0.2-10.9.0.49'] });
  const hv1 = await site.register(1);
  const hv2 = await site.register(2);
  await hv1.declare(1);
  await hv2.declare(2);
  await admin.allocations.create({ network: 'lan', vm_id: 'micro', host: 'hv9' });
  await admin.networks.add({ name: 'plain', cidr: '10.8.0.0/28' });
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
  return { ...site, t, env, cloud, dhcp, membership, hv1, hv2, run, problems, bystanders, silenceHv1, see };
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

const PLACEHOLDERS = { HOST: 'hv2', MAC: macOf(9), NAME: 'hv3', NETWORK: 'lan', RANGE: '10.8.0.13-10.8.0.14' };
const GUEST = { vrf: 'default', ip: '10.9.0.2', mac: macOf(1) };
const seeRival = ({ see }: Site) => see({ ip: '10.9.0.2', mac: macOf(7) });
const tell = async ({ hv1 }: Site, state: object) => {
  await hv1.report({ reports_guests: true });
  await hv1.client.hosts.reportGuests('hv1', { addresses: [{ ...GUEST, guest: 'running', ...state }] });
};
const refuse = (site: Site, host: 'hv1' | 'hv2', vm_id = 'vm1') => {
  site.app.pass(1000);
  const refusals = [{ vm_id, macs: [macOf(1)], text: 'Its MAC is pinned to another address', age: 0 }];
  return site[host].client.hosts.reportGuests(host, { refusals });
};
const stopMember = ({ membership: { members } }: Site, at: number) =>
  (members[at] = { ...members[at], state: undefined });
const markLeak = async ({ admin }: Site) => {
  await admin.allocations.create({ network: 'plain', vm_id: 'gone', host: 'hv8' });
  await admin.reconcile({ live: [], host: 'hv8', dry_run: true, force: true });
};
const syncLab = async ({ admin, app }: Site) => {
  await admin.providers.set({ name: 'lab', type: 'fake', interval_seconds: 0 });
  await app.providers.sync(SCOPE, 'lab');
  await app.syncs.idle();
};

const PROBLEMS: Record<string, Problem> = {
  replaced_service: {
    cause: ({ app }) => (app.health.replacedServices = [{ url: 'https://old:8080', has_stepped_down: false }]),
    shows: /Old service.*old:8080.*\n.*→/,
  },
  offers_awaited: {
    cause: async ({ admin, app }) => {
      await admin.offer({ host: 'hv9', allocations: [] });
      for (const event of app.reducers.afterRestore(app.clock.now)) {
        if (event.type !== 'host_reported') app.reducers.apply(event);
      }
    },
    shows: /heard from hv9.*vm-hook\.sh offer/s,
  },
  address_conflict: { cause: seeRival, shows: /10\.9\.0\.2.*52:54:00:00:00:07/s, vm: 'vm1' },
  conflict_accepted: {
    cause: async (site) => {
      await seeRival(site);
      const [{ drift }] = (await site.admin.summary()).address_conflicts;
      assert.equal((await site.run(`drift ignore ${drift} --reason failover --until 7d`)).code, 0);
      assert.match((await site.run('why vm1')).stdout, /skipped +Last seen +Accepted/);
    },
    shows: /failover/,
  },
  wrong_address: {
    cause: async (site) => {
      await tell(site, { lease: 'never', answer: null });
      await site.see({ ip: '10.9.0.131', mac: macOf(1) });
      await site.hv1.report({ reports_guests: true });
    },
    shows: /seen at 10\.9\.0\.131.*\n.*vm set vm1 --ip 10\.9\.0\.131 --replace/,
    vm: 'vm1',
  },
  guest_silent: { cause: (site) => tell(site, { lease: 'never', answer: null }), shows: /has no lease/, vm: 'vm1' },
  runs_twice: {
    cause: ({ hv2 }) => hv2.report({ problems: ['VM vm1 probably runs on both hv2 and hv1, which has taken it over'] }),
    shows: /still runs on hv2/,
    vm: 'vm1',
  },
  duplicate_name: {
    cause: async ({ hv1, register }) => {
      await hv1.update(1, { hostname: 'web1' });
      await (await register(3)).declare(3, { hostname: 'web1' });
    },
    shows: /web1 also resolves to another VM/,
    vm: 'vm3',
  },
  start_refused: { cause: (site) => refuse(site, 'hv1'), shows: /was refused on hv1.*\n.*pinned/, vm: 'vm1' },
  dns_fault: {
    cause: async (site) => {
      await site.hv1.update(1, { hostname: 'web1' });
      await tell(site, { lease: 'current', name_fault: { name: 'web1', kind: 'withheld' } });
    },
    shows: /web1 is taken/,
    vm: 'vm1',
  },
  dhcp_fault: {
    cause: async ({ admin, dhcp }) => {
      const { id } = await admin.networks.get('plain');
      await admin.allocations.create({ network: id, vm_id: 'local', mac: macOf(8) });
      dhcp.serves = (each) => each === id;
      dhcp.faults = [{ subjects: ['10.8.0.0/28'], text: 'dnsmasq is not running. Start it' }];
    },
    shows: /dnsmasq is not running\n.*Start it/,
    vm: 'local',
  },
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
      for (const vm_id of ['original', 'clone']) {
        await admin.allocations.create({ network: 'plain', vm_id, mac: macOf(8) });
      }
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
  hosts_awaited: { cause: ({ restore }) => restore(), shows: /heard from .*hv1 \(agent\).*ippool resume/s },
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
  networks_full: { cause: ({ run }) => run('allocate -n plain -k 14'), shows: /10\.8\.0\.0\/27/ },
  pools_full: {
    cause: async ({ run }) => {
      await run('pool add vip -n plain --range 10.8.0.14');
      await run('allocate -n plain --pool vip');
    },
  },
  networks_nearly_full: { cause: ({ run }) => run('allocate -n plain -k 12'), shows: /10\.8\.0\.0\/28[^]*85/ },
  host_mostly_missing: {
    cause: async (site) => {
      await markLeak(site);
      const claims = { complete: true, allow_empty: true, spare_most: true };
      await site.admin.reconcile({ live: [], host: 'hv8', ...claims, grace_seconds: 0, dry_run: false });
    },
    shows: /gone.*hv8/,
  },
  vms_missing: { cause: markLeak, shows: /gone.*hv8/ },
  proposals_pending: {
    cause: async (site) => {
      site.cloud.put(AMS, { kind: 'network', id: 'n', cidrs: [] }, subnet(1));
      await syncLab(site);
      await site.admin.proposals.propose({
        kind: 'tag_subnet',
        observation: keyOf('s1'),
        tags: { team: 'web' },
        dry_run: false,
      });
    },
    shows: /pending/,
  },
  sync_failed: {
    cause: async (site) => {
      site.cloud.put(AMS, { kind: 'network', id: 'n', cidrs: [] });
      site.cloud.faults.intercept = () => 'denied';
      await syncLab(site);
    },
    shows: /failed.*denied/s,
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
      if (!isNote) {
        assert.match(
          (await run('doctor --memory', 200)).stdout,
          /Site +the service lists 1 problem\n +→ ippool status/,
        );
      }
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
    for (const line of ['status --check', 'check --severity info']) {
      assert.match((await run(line)).stdout, /hv1\.example\.com/);
    }
  });

  it("if a script calls an agent's host by another name, status, check, and why advise its variable instead of moving its VMs", async (t) => {
    const { run, admin } = await start(t);
    await admin.ip.allocate({
      network: 'lan',
      vm_id: 'micro2',
      host: 'hv1.example.com',
      mac: macOf(8),
      lifetime: 'run',
    });
    for (const line of ['status --check', 'check --severity info --json', 'why micro2']) {
      const { stdout } = await run(line);
      assert.match(stdout, /set IPPOOL_HYPERVISOR=hv1 for /, line);
      assert.doesNotMatch(stdout, /vm move/, line);
    }
  });

  for (const keep_dhcp of [true, false]) {
    it(`${keep_dhcp ? 'with' : 'without'} --keep-dhcp, the advised command records the static address that a guest has set outside the range`, async (t) => {
      const site = await start(t);
      await PROBLEMS.wrong_address.cause(site);
      await site.hv1.report({ reports_guests: true, settings: [{ binding: 0, filter: 'off', keep_dhcp }] });
      const { stdout } = await site.run('status --check');
      assert.equal(stdout.includes('--keep-dhcp'), !keep_dhcp, stdout);
      const { code, stderr } = await site.run(/ippool (vm set .*? --replace)/.exec(stdout)[1]);
      assert.equal(code, 0, stderr);
      assert.deepEqual(await site.problems(), []);
    });
  }

  it('a shared name raises no alarm once each VM has it as an alias, until a third VM takes it', async (t) => {
    const site = await start(t);
    await PROBLEMS.duplicate_name.cause(site);
    const codes = () =>
      Promise.all(['status --check', 'why vm1', 'check'].map(async (line) => (await site.run(line)).code));
    assert.match((await site.run('status --check')).stdout, /web1 resolves to several VMs: vm1 .* on hv1\), vm3/);
    for (const expected of [1, 0]) {
      const [, line] = /as in ippool (vm set \S+ --aliases web1)/.exec((await site.run('status --check')).stdout);
      assert.equal((await site.run(line)).code, 0);
      assert.deepEqual(await codes(), [expected, expected, expected]);
    }
    await site.hv2.declare(4, { hostname: 'web1' });
    assert.deepEqual(await codes(), [1, 1, 1]);
  });

  it('a conflict between two guests is one problem with the remedy of why, and only a note once the intruder has stopped', async (t) => {
    const { run, see, hv2, admin } = await start(t);
    await see({ ip: GUEST.ip, mac: macOf(2) });
    assert.match((await run('status --check')).stdout, /^error address_conflict: .*\n +→ Remove 10\.9\.0\.2 .*\n$/);
    assert.deepEqual((await admin.summary()).vm_problems[0].vm_ids, ['vm1', 'vm2']);
    await hv2.client.hosts.reportGuests('hv2', {
      addresses: [{ ...GUEST, ip: '10.9.0.3', mac: macOf(2), guest: 'stopped' }],
    });
    assert.deepEqual([(await run('status --check')).stdout, (await run('why vm1')).code], ['', 0]);
    assert.match((await run('status', 200)).stdout, /note: .*Past/);
  });

  it('each of many conflicts is listed once, and none counts again as drift', async (t) => {
    const { run, see, hv1 } = await start(t);
    for (const number of [3, 4, 5, 6]) await hv1.declare(number);
    await see(...[2, 5, 6, 7, 8].map((last) => ({ ip: `10.9.0.${last}`, mac: `02:00:00:00:00:0${last}` })));
    assert.deepEqual((await run('status --check')).stdout.match(/^\w+ \w+/gm), Array(5).fill('error address_conflict'));
  });

  it('why fails for a VM whose address a host has too, as status does', async (t) => {
    const { run, hv2 } = await start(t);
    await hv2.report({ addresses: [GUEST.ip] });
    assert.match((await run('status --check')).stdout, /^error hosts_not_in_step: .*hv2/);
    assert.match((await run('why vm1')).stdout, /broken +Last seen +The host hv2 has 10\.9\.0\.2 too/);
  });

  it('why fails for the VM that a disputed address was promised to, although it has another address', async (t) => {
    const site = await start(t);
    await site.admin.allocations.create({ network: 'lan', vm_id: 'loser' });
    await PROBLEMS.disputed_address.cause(site);
    assert.match((await site.run('why loser')).stdout, /broken .*also promised it to loser/);
  });

  it('the note about a failed sync ends with the next sync that succeeds', async (t) => {
    const site = await start(t);
    await PROBLEMS.sync_failed.cause(site);
    assert.deepEqual((await site.admin.summary()).failed_syncs, ['lab']);

    site.cloud.faults.intercept = undefined;
    await syncLab(site);
    assert.deepEqual(await site.problems(), []);
  });

  const HARMLESS: Record<string, (site: Site) => unknown> = {
    'a VM that has not started yet': ({ run }) => run('vm set planned -n lan --mac auto'),
    'a refused copy that stays stopped': (site) => refuse(site, 'hv2'),
    'a refused clone that has the MAC of its original': (site) => refuse(site, 'hv2', 'clone'),
    'a guest that was deleted in ippool': async (site) => {
      await tell(site, { lease: 'never', answer: null });
      await site.admin.vms.delete('vm1');
    },
    'a guest that also answers at a second address': async (site) => {
      await tell(site, { lease: 'never', answer: macOf(1) });
      await site.see({ ip: '10.9.0.131', mac: macOf(1) });
      await site.hv1.report({ reports_guests: true });
    },
    'a refused start that has been repeated with success': async (site) => {
      await refuse(site, 'hv1');
      site.app.pass(1000);
      await site.hv1.declare(1, {}, (await site.hv1.get(1)).epoch);
    },
    'one name in two networks without DNS': async ({ admin }) => {
      for (const vm_id of ['a', 'b']) await admin.allocations.create({ network: 'plain', vm_id, hostname: 'web' });
    },
  };
  for (const [what, cause] of Object.entries(HARMLESS)) {
    it(`status --check is silent about ${what}`, async (t) => {
      const site = await start(t);
      await cause(site);
      assert.deepEqual(await site.run('status --check'), { code: 0, stdout: '', stderr: '' });
    });
  }

  it("a limited token gets the problems of its own VMs, including those of their hosts, and a host's token those of its host", async (t) => {
    const site = await start(t);
    const { admin, clientWith, hv1, hv2 } = site;
    const codesFor = async (network: string) => {
      const { secret } = await admin.tokens.create({
        name: `t${site.app.clock.now}${network}`,
        role: 'viewer',
        networks: [network],
      });
      return (await clientWith(secret).summary()).vm_problems.map(({ code }) => code);
    };
    await PROBLEMS.wrong_lease.cause(site);
    assert.deepEqual([await codesFor('lan'), await codesFor('plain')], [['wrong_lease'], []]);
    assert.equal((await hv1.client.hosts.get('hv1')).vm_problems[0].code, 'wrong_lease');
    assert.deepEqual((await hv2.client.hosts.get('hv2')).vm_problems, []);
    await site.silenceHv1();
    assert.deepEqual([await codesFor('lan'), await codesFor('plain')], [['hosts_offline'], []]);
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
      for (const [at, mac] of macs.entries()) {
        await admin.allocations.create({ network: id, vm_id: `web${at}`, mac: macOf(mac) });
      }
      const { secret } = await admin.tokens.create({ name, role: 'viewer', tenant: name });
      for (const line of ['status --check', 'why web0', 'check']) {
        codes.push((await run(`${line} --token ${secret}`)).code);
      }
    }
    assert.deepEqual(codes, [1, 1, 1, 0, 0, 0]);
  });
});
