import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { CheckReport } from '../../../../src/api/schemas/check.ts';
import { flagsOf } from '../../../../src/cli/command.ts';
import { COMMANDS } from '../../../../src/cli/commands.ts';
import { RULE_NAMES, RULE_SEVERITIES } from '../../../../src/features/checks/finding.ts';
import { RuleSwitches } from '../../../../src/features/checks/switches.ts';
import { disputeFor } from '../../../../src/core/pool/reservation/disputes.ts';
import { type AppOptions, NOW } from '../../../support/app.ts';
import { startSite } from '../../../support/site.ts';

const DAY_MS = 86_400_000;

type Site = Awaited<ReturnType<typeof startSite>>;

async function check(site: Site, query = ''): Promise<CheckReport> {
  const response = await site.get<CheckReport>(`/check${query}`);
  assert.equal(response.status, 200, response.text);
  return response.body;
}

/** Moves the VM `moved` from 172.16.0.210 to another address. */
async function replaceAddress({ api }: Site, network = 'default', ip = '172.16.0.211'): Promise<void> {
  for (const nic of [
    { networks: ['default'], ips: ['172.16.0.210'] },
    { networks: [network], ips: [ip] },
  ]) {
    const response = await api.put('/api/v1/vms/moved').send({ nics: [{ name: 'eth0', ...nic }], replace: true });
    assert.ok(response.ok, response.text);
  }
}

/** What a site without problems needs for each rule to find something: the VRF or network that shows it is named after the rule. */
const CAUSES: Readonly<Record<(typeof RULE_NAMES)[number], (site: Site) => Promise<unknown>>> = {
  // No request causes a dispute: only the correction of an earlier release's journal does.
  disputed_address: async ({ give, gate }) => {
    await give({ network: 'default', vm_id: 'winner', ip: '172.16.0.200' });
    const dispute = disputeFor({ ip: '172.16.0.200', vm_id: 'loser', nic: '', allocated_at: NOW });
    const origin = { at: NOW, actor: 'ippool', request_id: 'correction' };
    await gate.commit([{ type: 'reservation_added', network: 'default', ...dispute, ...origin }]);
  },
  duplicate_mac: async ({ give }) => {
    for (const vm_id of ['mac-1', 'mac-2']) await give({ network: 'default', vm_id, mac: '52:54:00:00:00:01' });
  },
  duplicate_name: async ({ add, give }) => {
    await add('10.1.0.0/24', { name: 'dns', domain: 'example.net' });
    await give({ network: 'dns', vm_id: 'dns-1', hostname: 'Web' });
    await give({ network: 'default', vm_id: 'dns-2', hostname: 'web.example.net' });
  },
  guest_settings: ({ add }) => add('fd12:3456:789a::/56', { name: 'wide', unique_mac: true }),
  overlap: async ({ add }) => {
    await add('10.2.0.0/16', { vrf: 'blue', name: 'large' });
    await add('10.2.3.0/24', { vrf: 'green', name: 'small' });
  },
  special_use: ({ add }) => add('198.51.100.0/24', { name: 'documents' }),
  undersized: async ({ add, give }) => {
    await add('10.3.0.0/28', { name: 'full' });
    for (let vm = 0; vm < 13; vm++) await give({ network: 'full', vm_id: `full-${vm}` });
  },
  long_drain: ({ add }) => add('10.4.0.0/24', { name: 'old', status: 'deprecated' }),
  fragmentation: async ({ add }) => {
    await add('10.5.0.0/16', { kind: 'container', name: 'scattered' });
    for (let third = 16; third < 256; third += 32) await add(`10.5.${third}.0/24`, { name: `part-${third}` });
  },
  address_space: ({ add }) => add('fd00:0:0:1::/64', { name: 'v6' }),
  oversized: async ({ give }) => {
    for (const vm_id of ['big-1', 'big-2']) await give({ network: 'default', vm_id });
  },
  empty_container: ({ add }) => add('10.6.0.0/16', { kind: 'container', name: 'spare' }),
  naming: ({ add }) => add('10.7.0.0/24'),
  no_owner: ({ give }) => give({ network: 'default' }),
  no_lease: async ({ add, give }) => {
    await add('10.8.0.0/24', { name: 'leases' });
    for (const [n, ttl] of [1e7, 1e7, undefined].entries()) {
      await give({ network: 'leases', vm_id: `lease-${ttl}`, nic: `eth${n}`, ttl });
    }
  },
  former_address: async (site) => {
    await replaceAddress(site);
    await site.remove('/vms/moved');
  },
  unknown_host: async ({ api, give }) => {
    assert.ok((await api.put('/api/v1/hosts/kvm1').send({ bindings: [] })).ok);
    await give({ network: 'default', vm_id: 'stray', host: 'KVM1' });
  },
  old_reservation: ({ post }) =>
    post('/networks/default/reservations', { range: '172.16.0.9', vm_id: 'late', reason: 'soon' }),
};

const start = (options: AppOptions = {}) => startSite({ name: 'vms', ...options });

describe('GET /check', () => {
  it('GET /check reports no configuration problems for a new installation with one network', async () => {
    const { findings, counts, networks } = await check(await start());
    assert.deepEqual(
      { findings, counts, networks },
      { findings: [], counts: { error: 0, warning: 0, info: 0 }, networks: 1 },
    );
  });

  it('GET /check detects every kind of configuration problem that it has a rule for, and suggests a valid CLI command for each', async () => {
    const site = await start();
    for (const rule of RULE_NAMES) await CAUSES[rule](site);
    site.pass(100 * DAY_MS);
    const { findings } = await check(site);
    for (const rule of RULE_NAMES) {
      const [found] = findings.filter((finding) => finding.rule === rule);
      assert.ok(found, rule);
      const { id, severity, objects, command } = found;
      assert.ok(id.startsWith(`${rule}:`));
      assert.equal(severity, RULE_SEVERITIES[rule]);
      assert.ok(objects.length > 0);
      requireCommand(command);
    }
    assert.equal(new Set(findings.map(({ id }) => id)).size, findings.length);
    const again = await check(site);
    assert.deepEqual(again.findings, findings);
  });

  it('GET /check warns if a VM has been deleted but its former address is still reserved', async () => {
    const site = await start();
    const listed = async () => (await check(site, '?severity=warning')).findings.flatMap(({ objects }) => objects);
    await site.add('10.7.0.0/24', { name: 'other' });
    await replaceAddress(site, 'other', '10.7.0.9');
    assert.deepEqual(await listed(), []);
    await site.remove('/vms/moved');
    const [former] = await listed();
    assert.equal(former?.at, '172.16.0.210');
    await site.remove(`/networks/default/reservations/${former.id}`);
    assert.deepEqual(await listed(), []);
  });

  it("GET /check suggests a resize command for an undersized or oversized network, and reports a container's fragmentation", async () => {
    const site = await start();
    for (const rule of ['undersized', 'oversized', 'fragmentation'] as const) await CAUSES[rule](site);
    site.pass(100 * DAY_MS);
    const { findings } = await check(site);
    const commandOf = (rule: string) => findings.find((finding) => finding.rule === rule)?.command;
    assert.match(commandOf('undersized') ?? '', / resize \S+ --cidr 10\.3\.0\.0\/27 /);
    assert.match(commandOf('oversized') ?? '', / resize default --cidr 172\.16\.0\.0\/28 /);
    // Eight /24 in the middle of a /19 each: 248 × 256 free addresses could be a /17, and the largest block is a /20.
    assert.match(findings.find(({ rule }) => rule === 'fragmentation')?.problem ?? '', /\(88 %\).* \/20,.* \/17$/);
  });

  it('GET /check for one container also examines the networks inside it', async () => {
    const site = await startSite();
    await CAUSES.fragmentation(site);
    const { findings, networks } = await check(site, '?network=scattered');
    assert.deepEqual([findings.map(({ rule }) => rule), networks], [['fragmentation'], 8]);
  });

  it('a rule of GET /check can be turned off for the whole site, and turned on or off for a single tenant', async () => {
    const switches = new RuleSwitches(['naming=off', 'acme/naming=on', 'globex/empty_container=off']);
    const site = await start({ checks: { switches, names: /^vm/u } });
    for (const [vrf, second] of [
      ['acme', 1],
      ['globex', 2],
    ] as const) {
      await site.post('/tenants', { name: vrf, vrfs: [vrf] });
      await site.add(`10.${second}.0.0/24`, { vrf });
      await site.add(`10.${second + 4}.0.0/24`, { vrf, kind: 'container', name: 'vm-spare' });
    }
    const found = (await check(site)).findings.map(({ rule, objects: [first] }) => `${first?.vrf} ${rule}`);
    assert.deepEqual(found.sort(), ['acme empty_container', 'acme naming']);
    assert.throws(() => new RuleSwitches(['nameing=off']), /naming/);
  });

  it('GET /check lists the most severe findings first, and its totals include findings that ?severity= filters out', async () => {
    const site = await start();
    for (const rule of ['naming', 'special_use', 'duplicate_mac'] as const) await CAUSES[rule](site);
    const { findings, counts } = await check(site);
    assert.deepEqual(
      findings.map(({ rule }) => rule),
      ['duplicate_mac', 'special_use', 'naming'],
    );
    const severe = await check(site, '?severity=error');
    assert.deepEqual([severe.findings.length, severe.counts], [1, counts]);
    assert.equal((await check(site, '?network=default')).findings.length, 1);
  });

  it('GET /check yields to the event loop while it examines 40,000 allocations', async () => {
    const site = await start({ cidr: '10.0.0.0/16' });
    const origin = { at: site.clock.now, actor: 'setup', request_id: 's-1' };
    for (let n = 0; n < 40_000; n++) {
      const ip = `10.0.${(n + 9) >> 8}.${(n + 9) & 255}`;
      const hostname = `vm-${n % 39_999}`;
      site.pool.apply({ type: 'ip_allocated', network: 'default', ip, vm_id: `vm-${n}`, nic: '', hostname, ...origin });
    }
    let turns = 0;
    let next = setImmediate(function count() {
      turns++;
      next = setImmediate(count);
    });
    const report = await site.checks.run({ actor: 'anna', requestId: 'r-1' }, {});
    clearImmediate(next);
    assert.ok(turns >= 12, `${turns} turns`);
    assert.equal(report.allocations, 40_000);
    assert.deepEqual(
      report.findings.map(({ id }) => id),
      ['duplicate_name:default:vm-0'],
    );
  });
});

/** Fails unless a command line of ippool has the words and flags of a command. */
function requireCommand(line: string): void {
  const [program, ...words] = line.split(' ');
  assert.equal(program, 'ippool');
  const command = COMMANDS.find((each) => `${words.join(' ')} `.startsWith(`${each.words} `));
  assert.ok(command, line);
  const flags = flagsOf(command).flatMap(({ name, short = name }) => [`--${name}`, `-${short}`]);
  for (const flag of words.filter((word) => word.startsWith('-'))) {
    assert.ok(flags.includes(flag), `${flag} in ${line}`);
  }
}
