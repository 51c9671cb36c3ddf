// `lan` begins as 10.9.0.0/29.
import assert from 'node:assert/strict';
import { text } from 'node:stream/consumers';
import { describe, it } from 'node:test';
import { Client } from '../../../../src/client/client.ts';
import { nicOf, startSite } from '../hosts/site.ts';

const SMALL = '10.9.0.0/29';
const LARGE = '10.9.0.0/28';
const LARGER = '10.9.0.0/27';
const END = '10.9.0.7';
const ADDED = '10.9.0.8-10.9.0.14';
const RESERVED = { code: 'address_reserved' };
const IN_USE = { code: 'network_in_use' };
const UNRESERVED = /^10\.9\.0\.0\/28: DHCP may not serve .* restart dnsmasq$/;

const serving = (cidr: string, ...needs: ('netmask' | 'restart')[]) => ({ subnets: [{ vrf: 'default', cidr, needs }] });

async function setUp(...options: Parameters<typeof startSite>) {
  const site = await startSite(...options);
  const { networks, allocations, tokens } = site.admin;
  const { secret: token } = await tokens.create({ name: 'user', role: 'admin' });
  return {
    ...site,
    resize: (cidr: string, dry_run = false) => networks.resize('lan', { cidr, dry_run }),
    reserved: async (network = 'lan') => (await networks.reservations(network)).map(({ range }) => range).sort(),
    allocate: (ip: string) => allocations.create({ network: 'lan', ip }),
    warningsOf: async (request: (admin: Client) => Promise<unknown>) => {
      const warnings: string[] = [];
      await request(new Client({ server: site.url, token, onWarning: (text) => warnings.push(text) }));
      return warnings.join('\n');
    },
  };
}

describe('a served network that grows', () => {
  it("enlarging a network keeps the added addresses reserved until every host's agent serves the larger CIDR", async (t) => {
    const { admin, register, resize, reserved, allocate } = await setUp(t);
    const hv1 = await register(1);
    const hv2 = await register(2);
    const preview = await resize(LARGE, true);
    assert.deepEqual(await reserved(), []);
    const { growth, after } = await resize(LARGE);
    assert.deepEqual(growth, preview.growth);
    assert.deepEqual([growth?.reserved, growth?.held_back, growth?.waiting_for], [[ADDED], [END], ['hv1', 'hv2']]);
    assert.equal(after[0]?.reservations, 2);
    assert.equal((await hv1.report(serving(LARGE))).in_step, true);
    for (const report of [{}, serving(SMALL), serving(LARGE, 'netmask'), serving(LARGE, 'restart')]) {
      assert.equal((await hv2.report(report)).in_step, false);
      await assert.rejects(allocate('10.9.0.8'), RESERVED);
    }
    const { steps = [] } = (await resize(LARGE)).growth ?? {};
    assert.match(steps.join('\n'), /^On the router .*255\.255\.255\.240.*\nOn hv2, restart dnsmasq.*$/);
    await hv2.report(serving(LARGE));
    await allocate('10.9.0.8');
    await assert.rejects(allocate(END), RESERVED);
    assert.equal((await resize(LARGE)).growth, undefined);
    const late = await register(3);
    assert.match(String((await late.report(serving(LARGE, 'netmask'))).problems), /prefix length \/28/);
    await admin.networks.unreserve('lan', (await admin.networks.reservations('lan'))[0]!.id);
    await allocate(END);
  });

  it("a pool that spans a whole network still provides addresses while the hosts have yet to apply the network's larger CIDR", async (t) => {
    const { admin, register, resize } = await setUp(t);
    await admin.networks.update('lan', { pools: [{ name: 'all', range: '10.9.0.2-10.9.0.6' }] });
    const hv1 = await register(1);
    await resize(LARGE);
    assert.equal((await hv1.declare(1)).dhcp[0]?.ip, '10.9.0.2');
    await hv1.report(serving(LARGE));
    assert.equal((await hv1.declare(2)).dhcp[0]?.ip, '10.9.0.8');
  });

  it('enlarging a network reserves no addresses if no agent serves the network', async (t) => {
    const { resize, reserved } = await setUp(t);
    assert.deepEqual([(await resize(LARGE)).growth, await reserved()], [undefined, []]);
  });

  it('the range added to an enlarged network stays reserved until each host serves it, leaves the network, or is declared dead', async (t) => {
    const { app, admin, register, reserved } = await setUp(t);
    const hv1 = await register(1);
    await register(2);
    app.pass(600_000);
    await admin.networks.update('lan', { cidr: LARGE });
    await hv1.report(serving(LARGE));
    const hv3 = await register(3);
    await admin.hosts.declareDead('hv2');
    assert.deepEqual(await reserved(), [END, ADDED]);
    await hv3.report({ bindings: [] });
    assert.deepEqual(await reserved(), [END]);
    await admin.networks.update('lan', { cidr: LARGER });
    await admin.hosts.declareDead('hv1', { force: true });
    assert.deepEqual(await reserved(), ['10.9.0.15', END]);
  });

  it('a network that an agent serves can be enlarged twice in a row, and shrunk back', async (t) => {
    const { register, resize, reserved } = await setUp(t);
    const hv1 = await register(1);
    await resize(LARGE);
    await resize(LARGER);
    await hv1.report(serving(LARGE));
    assert.deepEqual(await reserved(), ['10.9.0.15', '10.9.0.16-10.9.0.30', END, ADDED]);
    await resize(SMALL);
    assert.deepEqual(await reserved(), []);
    await resize(LARGER);
    await resize(LARGE);
    assert.deepEqual(await reserved(), [END, ADDED]);
  });

  for (const [cidr, larger, expected] of [
    ['10.8.1.0/24', '10.8.0.0/23', ['10.8.0.1-10.8.0.255', '10.8.1.0']],
    ['10.8.1.0/24', '10.8.0.0/22', ['10.8.0.1-10.8.0.255', '10.8.1.0', '10.8.1.255', '10.8.2.0-10.8.3.254']],
    ['fd09::100/120', 'fd09::/64', ['fd09::1-fd09::ff', 'fd09::100', 'fd09::200-fd09::ffff:ffff:ffff:ffff']],
  ] as const) {
    it(`an agent configured with ${cidr} still finds its network after the network is enlarged to ${larger}`, async (t) => {
      const { admin, register, reserved } = await setUp(t);
      await admin.networks.add({ name: 'other', cidr, unique_mac: true });
      const hv1 = await register(1, { networks: [cidr] });
      await admin.networks.resize('other', { cidr: larger });
      assert.deepEqual(await reserved('other'), expected);
      assert.equal((await hv1.report()).bindings[0]?.networks[0]?.cidr, larger);
      assert.equal((await hv1.declare(1, { nics: [nicOf(1, cidr)] })).dhcp[0]?.network, larger);
      const hv2 = await register(2, { networks: [larger] });
      await admin.networks.resize('other', { cidr });
      assert.deepEqual((await hv2.report()).problems, []);
      assert.equal((await hv2.declare(2, { nics: [nicOf(2, larger)] })).dhcp[0]?.network, cidr);
    });
  }

  it('a network cannot be moved to an unrelated CIDR while an agent is configured with the current CIDR', async (t) => {
    const { admin, register } = await setUp(t);
    await admin.networks.add({ name: 'v6', cidr: 'fd09::/64', gateway: 'none', unique_mac: true });
    await register(1, { networks: ['fd09::/64'] });
    await assert.rejects(admin.networks.resize('v6', { cidr: 'fd08::/64' }), IN_USE);
  });

  it('enlarging an agent-served IPv6 network beyond a /64 warns that guests get no DHCP, and reserves nothing', async (t) => {
    const { admin, register, reserved, warningsOf } = await setUp(t);
    await admin.networks.add({ name: 'v6', cidr: 'fd09::/65', gateway: 'none', unique_mac: true });
    await register(1, { networks: ['v6'] });
    await admin.networks.resize('v6', { cidr: 'fd09::/64' });
    for (const dry_run of [true, false]) {
      const warnings = await warningsOf(({ networks }) => networks.resize('v6', { cidr: 'fd09::/63', dry_run }));
      assert.match(warnings, /^fd09::\/63: Guests get no address by DHCP/);
    }
    assert.deepEqual([(await admin.networks.get('v6')).cidr, await reserved('v6')], ['fd09::/63', []]);
    await admin.networks.add({ cidr: 'fd09:0:0:2::/63', gateway: 'none', unique_mac: true });
    const ofMerge = await warningsOf(({ networks }) => networks.merge('v6', { prefix_length: 62 }));
    assert.match(ofMerge, /^fd09::\/62: Guests get no address by DHCP.*$/);
  });

  it('the response to enlarging a network advises the user to extend the ranges from which the network allocates', async (t) => {
    const { admin, register, resize, reserved } = await setUp(t);
    await register(1);
    await admin.networks.update('lan', { ranges: ['10.9.0.2-10.9.0.4'] });
    await admin.networks.reserve('lan', { range: '10.9.0.6-10.9.0.7', reason: 'switches' });
    assert.ok((await resize(LARGE)).growth?.steps.at(-1)?.endsWith('--range 10.9.0.2-10.9.0.4,FIRST-LAST'));
    assert.deepEqual(await reserved(), ['10.9.0.6-10.9.0.7', ADDED]);
    assert.deepEqual((await admin.networks.get('lan')).excluded, [END]);
  });

  it("enlarging a point-to-point network needs no new netmask on the hosts' bridges", async (t) => {
    const { admin, register, resize, reserved } = await setUp(t);
    const hv1 = await register(1);
    await admin.networks.update('lan', { point_to_point: true });
    assert.doesNotMatch(String((await resize(LARGE)).growth?.steps), /prefix length/);
    await hv1.report(serving(LARGE, 'netmask'));
    assert.deepEqual(await reserved(), [END]);
  });

  it("the IPs added by enlarging a network stay reserved until the hosts' bridges have the new netmask, even with gateway_on_link set", async (t) => {
    const { admin, register, reserved } = await setUp(t);
    const hv1 = await register(1);
    await admin.networks.update('lan', { gateway_on_link: true, cidr: LARGE });
    await hv1.report(serving(LARGE, 'netmask'));
    assert.deepEqual(await reserved(), [END, ADDED]);
  });

  it("an agent configured with a network's CIDR from before an enlargement finds the network once the agent reports serving the new CIDR", async (t) => {
    const { register, resize } = await setUp(t);
    await resize(LARGE);
    const hv1 = await register(1, { networks: [SMALL] });
    const hv2 = await register(2, { networks: [SMALL] });
    assert.deepEqual((await hv1.report()).networks, []);
    assert.equal((await hv1.report(serving(LARGE))).networks[0]?.cidr, LARGE);
    await resize(LARGER);
    assert.equal((await hv2.report()).networks[0]?.cidr, LARGER);
  });

  it('warnings and errors explain that the range added to an enlarged network is reserved until every host serves it', async (t) => {
    const { admin, url, register, allocate } = await setUp(t);
    const hv1 = await register(1);
    const { secret } = await admin.tokens.create({ name: 'script', role: 'operator' });
    const headers = { authorization: `Bearer ${secret}`, 'content-type': 'application/json' };
    const response = await fetch(`${url}/api/v1/networks/lan`, {
      method: 'PATCH',
      headers,
      body: JSON.stringify({ cidr: LARGE }),
    });
    const message = /until every host serves it/;
    assert.match(String(response.headers.get('warning')), message);
    for (const last of [2, 3, 4, 5, 6]) await allocate(`10.9.0.${last}`);
    await assert.rejects(hv1.declare(1), { code: 'pool_exhausted', message });
    await assert.rejects(hv1.declare(1, { reason: 'recover', nics: [{ ...nicOf(1), ips: ['10.9.0.9'] }] }), {
      message,
    });
  });

  it('a token limited to one network is not told which hosts have yet to serve the range added to that network', async (t) => {
    const { admin, clientWith, register, resize } = await setUp(t);
    await register(1);
    await resize(LARGE);
    const { secret } = await admin.tokens.create({ name: 'limited', role: 'operator', networks: ['lan'] });
    const { growth } = await clientWith(secret).networks.resize('lan', { cidr: LARGE });
    assert.deepEqual(growth?.reserved, [ADDED]);
    assert.doesNotMatch(JSON.stringify(growth), /hv1/);
  });

  it('merging two networks that agents serve excludes the former broadcast and network IPs at their boundary from allocation', async (t) => {
    const { admin, register, warningsOf } = await setUp(t);
    const settings = { gateway: 'none', strategy: 'lowest', sticky_seconds: 0, unique_mac: true } as const;
    await admin.networks.add({ name: 'beside', cidr: '10.9.0.8/29', ...settings });
    const hv1 = await register(1);
    const merge = (dry_run: boolean, client = admin) => client.networks.merge('lan', { prefix_length: 28, dry_run });
    assert.deepEqual((await merge(true)).after[0]?.excluded, ['10.9.0.7-10.9.0.8']);
    assert.match(await warningsOf((client) => merge(true, client)), UNRESERVED);
    await hv1.report({ bindings: [{}] });
    assert.equal(await warningsOf((client) => merge(true, client)), '');
    await hv1.report();
    assert.match(await warningsOf((client) => merge(false, client)), UNRESERVED);
    assert.deepEqual((await admin.networks.get('lan')).excluded, ['10.9.0.7-10.9.0.8']);
  });

  for (const [how, options] of [
    ['in one transaction', {}],
    ['in several transactions', { atOnce: 3 }],
  ] as const) {
    it(`an import that enlarges an agent-served network ${how} gives a warning`, async (t) => {
      const source = await setUp(t);
      const target = await setUp(t, options);
      await source.resize(LARGE);
      const exported = JSON.parse(await text(source.admin.export()));
      await target.register(1);
      assert.match(await target.warningsOf((client) => client.import(exported)), UNRESERVED);
      assert.equal((await target.admin.networks.get('lan')).cidr, LARGE);
      assert.equal(await target.warningsOf((client) => client.import(exported)), '');
    });
  }

  it('an export and import keeps the range added to an enlarged network reserved until the hosts serve it', async (t) => {
    const source = await setUp(t);
    const target = await setUp(t);
    await source.register(1);
    await source.resize(LARGE);
    const exported = JSON.parse(await text(source.admin.export()));
    const hv1 = await target.register(1);
    await target.admin.import(exported);
    assert.deepEqual(await target.reserved(), [END, ADDED]);
    await hv1.report(serving(LARGE));
    assert.deepEqual(await target.reserved(), [END]);
  });

  it('after a backup is restored, a running guest can register an IP in a newly added range that not all hosts serve yet', async (t) => {
    const { register, resize, restore } = await setUp(t);
    const hv1 = await register(1);
    await register(2);
    await resize(LARGE);
    restore();
    await hv1.report();
    const { dhcp } = await hv1.declare(1, { reason: 'recover', nics: [{ ...nicOf(1), ips: ['10.9.0.9'] }] });
    assert.equal(dhcp[0]?.ip, '10.9.0.9');
  });
});

describe('a network that grows while ippool does not serve it', () => {
  it('enlarging a network with VMs warns of what the bridge, the router, and running guests need', async (t) => {
    const { admin, reserved, warningsOf } = await setUp(t);
    const grow = (cidr: string, dry_run = false) =>
      warningsOf(({ networks }) => networks.resize('lan', { cidr, dry_run }));
    assert.equal(await grow(LARGE, true), '', 'the network has no VM yet');

    await admin.allocations.create({ network: 'lan', vm_id: 'vm1' });
    for (const isDryRun of [true, false]) {
      assert.match(
        await grow(LARGE, isDryRun),
        /^10\.9\.0\.0\/28: .* to \/28 on the bridge and the router.* Running guests/,
      );
    }
    assert.deepEqual(await reserved(), []);
    assert.equal(await grow(LARGE), '');
    assert.doesNotMatch(await grow(SMALL), /bridge/);
    assert.match(await warningsOf(({ networks }) => networks.update('lan', { cidr: LARGER })), /to \/27 on the bridge/);
  });

  it('the warning does not claim that new VMs get the added addresses, which the ranges may rule out', async (t) => {
    const { admin, warningsOf } = await setUp(t);
    await admin.networks.update('lan', { ranges: ['10.9.0.2-10.9.0.5'] });
    await admin.allocations.create({ network: 'lan', vm_id: 'vm1' });

    const warning = await warningsOf(({ networks }) => networks.resize('lan', { cidr: LARGE }));
    assert.match(warning, /: To make the added addresses work, change the prefix length/);
    assert.doesNotMatch(warning, /new VMs/i);
  });

  it('a routed network needs routes instead of a netmask, and a served network gets steps instead of the warning', async (t) => {
    const { admin, register, warningsOf } = await setUp(t);
    const preview = () => warningsOf(({ networks }) => networks.resize('lan', { cidr: LARGE, dry_run: true }));
    await admin.allocations.create({ network: 'lan', vm_id: 'vm1' });
    await admin.networks.update('lan', { point_to_point: true });
    assert.match(await preview(), /added addresses work, route them to the guests/);

    await register(1);
    assert.doesNotMatch(await preview(), /added addresses/);
  });
});
