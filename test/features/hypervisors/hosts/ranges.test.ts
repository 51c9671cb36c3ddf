// A network whose subnet is shared with a router's DHCP server: ippool chooses from .100 to .199, and a guest has .37.
import assert from 'node:assert/strict';
import { json } from 'node:stream/consumers';
import { describe, it, type TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { startLan } from '../agent/service.ts';
import { machineOf, macOf, nicOf, startSite } from './site.ts';

const DAY_MS = 86_400_000;
const RANGE = '10.1.0.100-10.1.0.199';
const RESERVED = { code: 'address_reserved' };
const OFFICE = { name: 'office', cidr: '10.1.0.0/24', gateway: '10.1.0.1', strategy: 'lowest', unique_mac: true };
/** How a network says where ippool chooses addresses: today, and after a setup of an earlier release. */
const SHAPES = {
  ranges: { ranges: [RANGE] },
  'pools existing-N': {
    pools: [
      { name: 'existing-1', range: '10.1.0.0-10.1.0.99' },
      { name: 'existing-2', range: '10.1.0.200-10.1.0.255' },
    ],
  },
};

const ip = (number: number) => `10.1.0.${number}`;

async function start(t: TestContext, shape: object = SHAPES.ranges) {
  const site = await startSite(t);
  const { admin, app } = site;
  await admin.networks.add({ ...OFFICE, ...shape, sticky_seconds: 7 * 86_400 });
  const hostOf = async (number: number) => {
    const name = `hv${number}`;
    const agent = await site.register(number, { identity: machineOf(number), networks: ['office'] });
    await agent.client.hosts.reportSightings(name, {});
    return {
      ...agent,
      served: async (more = {}) => (await agent.report({ filter: [], ...more })).bindings[0].networks[0],
      boot: async (vm: number) => (await agent.declare(vm, { nics: [nicOf(vm, 'office')] })).dhcp[0].ip,
      undefine: async (vm: number) => {
        await agent.release(vm);
        await agent.confirm(vm);
      },
      see: async (address: number, mac: number) => {
        await nextTurn();
        app.pass(10_000);
        const seen = [{ vrf: 'default', ip: ip(address), mac: macOf(mac), source: 'neighbor', age: 0 }];
        await agent.client.hosts.reportSightings(name, { seen });
      },
      setGuest: (guest: string) =>
        agent.client.hosts.reportGuests(name, { addresses: [{ vrf: 'default', ip: ip(37), mac: macOf(1), guest }] }),
    };
  };
  const allocate = async (vm_id: string, more = {}) =>
    (await admin.allocations.create({ network: 'office', vm_id, ...more })).ip;
  const adopt = (more = {}) =>
    allocate('vm1', { nic: 'eth0', ip: ip(37), mac: macOf(1), host: 'hv1', outside_ranges: true, ...more });
  const set = (vm: string, address: number) =>
    admin.vms.set(vm, { nics: [{ name: 'eth0', networks: ['office'], ips: [ip(address)] }] });
  const drift = async () => {
    const all: string[] = [];
    for await (const { kind, subject } of admin.drift.list()) all.push(`${kind} ${subject}`);
    return all;
  };
  return { ...site, hv1: await hostOf(1), hv2: await hostOf(2), allocate, adopt, set, drift };
}

describe('an address outside the ranges', () => {
  it("an existing address outside a network's allocation ranges can be recorded by a user, an import, or an agent", async (t) => {
    const { admin, hv1, set } = await start(t);
    await set('web', 37);
    await admin.vms.replaceAddresses('web', { ips: [ip(38)] });
    await admin.vms.delete('web');
    await admin.vms.restore('web');
    const rows = [{ ip: ip(40) }, { ip: ip(50), count: 3, vm_id: 'printers' }];
    await admin.import({ allocations: rows });
    await hv1.declare(2, { reason: 'recover', nics: [{ ...nicOf(2, 'office'), ips: [ip(60)] }] });
    const all = [];
    for await (const allocation of admin.allocations.list({ network: 'office' })) all.push(allocation.ip);
    assert.deepEqual(all, [38, 40, 50, 60].map(ip));
  });

  it("an address outside a network's allocation ranges is refused to ordinary allocation requests", async (t) => {
    const { admin, hv1, allocate } = await start(t);
    await assert.rejects(allocate('web', { ip: ip(37) }), RESERVED);
    await assert.rejects(hv1.declare(1, { nics: [{ ...nicOf(1, 'office'), ips: [ip(37)] }] }), RESERVED);
    await admin.networks.reserve('office', { range: ip(37), vm_id: 'web', reason: 'planned' });
    assert.equal(await allocate('web'), ip(100));
    await assert.rejects(allocate('db', { outside_ranges: true }), { code: 'invalid_request' });
  });

  it("an address outside a network's allocation ranges cannot be recorded if it is excluded, reserved, a hypervisor's, or a gateway", async (t) => {
    const { admin, hv1, set } = await start(t, { ranges: [RANGE], excluded: [ip(20)] });
    await admin.networks.reserve('office', { range: ip(21), reason: 'printer' });
    await hv1.report({ addresses: [ip(22)] });
    await admin.networks.add({ cidr: '10.2.0.0/24', gateway: ip(23), gateway_on_link: true });
    const causes = { 1: /gateway/, 20: /excluded/, 21: /printer/, 22: /hypervisor/, 23: /another network/ };
    for (const [number, message] of Object.entries(causes)) {
      await assert.rejects(set('web', Number(number)), { ...RESERVED, message });
    }
    await assert.rejects(admin.import({ allocations: [{ ip: ip(21), count: 1, vm_id: 'block' }] }));
    await set('hv1', 22);
  });

  it("an import skips and reports a row without a VM ID whose address is a hypervisor's own, outside the allocation ranges", async (t) => {
    const { admin, hv1 } = await start(t);
    await hv1.report({ addresses: [ip(22)] });
    const allocations = [22, 23].map((number) => ({ ip: ip(number), hostname: `server${number}` }));
    const result = await admin.import({ allocations });
    assert.match(JSON.stringify(result), /10\.1\.0\.22 is the address of the hypervisor hv1/);
    const { rows } = await admin.allocations.page({ network: 'office' }, { limit: 10 });
    assert.deepEqual(
      rows.map((row) => row.ip),
      [ip(23)],
    );
    await assert.rejects(admin.import({ allocations: [{ ip: ip(22), vm_id: 'web' }] }));
  });

  it('a point-to-point network never records an address outside its allocation ranges', async (t) => {
    const { admin, set } = await start(t, { ranges: [RANGE], point_to_point: true });
    await assert.rejects(set('web', 37), RESERVED);
    await set('web', 100);
    const narrowed = admin.networks.update('office', { ranges: [ip(199)], keep_allocations: true });
    await assert.rejects(narrowed, { code: 'network_in_use' });
  });

  it("shrinking a network's allocation ranges so that an allocated address falls outside them requires keep_allocations", async (t) => {
    const { admin, allocate } = await start(t, {});
    await allocate('old');
    const ranges = [RANGE];
    await assert.rejects(admin.networks.update('office', { ranges }), { message: /keep_allocations/ });
    await admin.networks.update('office', { ranges, keep_allocations: true });
    assert.deepEqual([await allocate('old'), await allocate('new')], [ip(2), ip(100)]);
    const shrunk = admin.networks.update('office', {
      cidr: '10.1.0.128/25',
      gateway: null,
      ranges: [],
      keep_allocations: true,
    });
    await assert.rejects(shrunk, { code: 'network_in_use' });
  });
});

for (const [name, shape] of Object.entries(SHAPES)) {
  describe(`outside the range of a network with ${name}`, () => {
    it('an unknown device at an unallocated IP counts as drift only inside the ranges from which the network allocates', async (t) => {
      const { admin, hv1, adopt, allocate, drift } = await start(t, shape);
      await adopt();
      assert.deepEqual([await allocate('a'), await allocate('b')], [ip(100), ip(101)]);
      const stats = await admin.networks.stats('office');
      assert.deepEqual([stats.allocated_ips, stats.available_ips], [3, 98]);
      await hv1.see(55, 8);
      assert.deepEqual(await drift(), []);
      await hv1.see(155, 9);
      await hv1.see(37, 7);
      assert.deepEqual((await drift()).sort(), [`in_use_but_free ${ip(155)}`, `mac_mismatch ${ip(37)}`]);
    });

    it("allocations outside a network's allocation ranges do not increase the network's reported utilization", async (t) => {
      const { admin, url, allocate, adopt } = await start(t, shape);
      await admin.networks.update('office', { excluded: ['10.1.0.108-10.1.0.199'] });
      const read = async (path: string) => {
        const { secret } = await admin.tokens.create({ name: `reader${readers++}`, role: 'admin' });
        return (await fetch(`${url}${path}`, { headers: { Authorization: `Bearer ${secret}` } })).text();
      };
      let readers = 0;
      const fill = async () => {
        const { allocated_ips, allocated_outside_ranges, utilization_percent } = await admin.networks.stats('office');
        const row = JSON.parse(await read('/api/v1/report')).find(({ name }) => name === 'office');
        assert.deepEqual([row.utilization_percent, row.full_percent], [utilization_percent, utilization_percent]);
        const warnings = [
          (await admin.summary()).levels.some(({ networks }) => networks > 0),
          (await read('/api/v1/check')).includes('undersized:'),
        ];
        return [allocated_ips, allocated_outside_ranges, utilization_percent, ...warnings];
      };
      await allocate('a', { count: 2 });
      assert.deepEqual(await fill(), [2, undefined, 25, false, false]);
      await adopt();
      await allocate('old', { ip: ip(40), count: 59, outside_ranges: true });
      assert.deepEqual(await fill(), [62, 60, 25, false, false]);
      assert.match(await read('/metrics'), /^ippool_allocated_outside_ranges\{.*"10\.1\.0\.0\/24",family="4"\} 60$/m);
      await admin.vms.delete('vm1');
      await allocate('b', { count: 6 });
      assert.deepEqual(await fill(), [67, 59, 100, true, true]);
      await admin.networks.update('office', { ranges: ['10.1.0.40-10.1.0.199'], pools: [] });
      assert.equal((await admin.networks.stats('office')).allocated_outside_ranges, undefined);
    });

    it("agents are told to protect an address outside the network's allocation ranges from spoofing only while that address is allocated", async (t) => {
      const { admin, hv1, hv2, adopt } = await start(t, shape);
      const seenBy = async () => {
        const { ranges, guarded, idle } = await hv2.served();
        return { ranges, guarded, idle };
      };
      const empty = { ranges: [RANGE], guarded: [ip(1), RANGE], idle: undefined };
      assert.deepEqual(await seenBy(), empty);
      await adopt();
      const guarded = [ip(1), RANGE, ip(37)];
      assert.deepEqual(await seenBy(), { ranges: [RANGE], guarded, idle: [ip(37)] });
      await hv1.setGuest('running');
      assert.deepEqual(await seenBy(), { ranges: [RANGE], guarded, idle: undefined });
      await admin.vms.delete('vm1');
      assert.deepEqual(await seenBy(), empty);
    });

    it("an address outside a network's allocation ranges returns to its former VM on any host, and goes to no other VM", async (t) => {
      const { admin, hv1, hv2, adopt, allocate } = await start(t, shape);
      await adopt();
      await hv1.undefine(1);
      await allocate('all', { count: 100 });
      await assert.rejects(hv1.boot(2), { code: 'pool_exhausted' });
      await hv1.see(37, 1); // its own entry in the neighbor table
      assert.equal(await hv2.boot(1), ip(37));
      await admin.networks.update('office', { sticky_seconds: 0 });
      await admin.vms.delete('vm1');
      assert.equal(await hv2.boot(1), ip(37), 'it is held for the guest');
    });

    it("an address outside a network's allocation ranges does not return to its former VM once another device was seen there", async (t) => {
      const { app, hv1, adopt } = await start(t, shape);
      await adopt();
      await hv1.undefine(1);
      await hv1.see(37, 8);
      app.pass(3 * DAY_MS);
      await app.sightingReports.expire(true);
      assert.equal(await hv1.boot(1), ip(100));
    });

    it('an export and import keeps addresses outside the allocation ranges, including released ones that are kept for their VMs', async (t) => {
      const { admin, hv1, adopt, set } = await start(t, shape);
      await adopt();
      await hv1.undefine(1);
      await set('web', 38);
      const { admin: other } = await startLan(t);
      await other.import(await json(admin.export({ network: 'office' })));
      const again = async (vm_id: string) =>
        (await other.allocations.create({ network: 'office', vm_id, nic: 'eth0' })).ip;
      assert.deepEqual([await again('vm1'), await again('web'), await again('new')], [37, 38, 100].map(ip));
    });
  });
}

describe('a network with pools existing-N', () => {
  it('a pool that older versions created for pre-existing guests still provides addresses on explicit request', async (t) => {
    const { admin, hv1, allocate } = await start(t, SHAPES['pools existing-N']);
    await hv1.report({ addresses: [ip(3)] });
    await admin.networks.reserve('office', { range: ip(60), vm_id: 'planned', reason: 'planned' });
    const pool = 'existing-1';
    assert.equal(await allocate('a', { pool }), ip(2));
    await admin.vms.delete('a');
    const both = await Promise.all([allocate('b', { pool }), allocate('c', { pool })]);
    assert.deepEqual(both.sort(), [ip(4), ip(5)]);
    assert.equal(await allocate('block', { pool, count: 4 }), ip(6));
    assert.deepEqual([await allocate('named', { ip: ip(50) }), await allocate('planned')], [ip(50), ip(60)]);
  });

  it('the pools that older versions created for pre-existing guests can be replaced by the network\'s "ranges" setting', async (t) => {
    const { admin, adopt, allocate } = await start(t, SHAPES['pools existing-N']);
    await adopt();
    await admin.networks.update('office', { ranges: [RANGE] });
    await admin.networks.update('office', { pools: [] });
    assert.equal(await allocate('new'), ip(100));
  });
});

describe('beside a router that serves DHCP', () => {
  const settings = [{ binding: 0, filter: 'enforce', keep_dhcp: true }];

  it("on a LAN with a router's DHCP, another device at a stopped guest's address is not reported as drift", async (t) => {
    const { hv1, adopt, drift } = await start(t);
    await hv1.served({ settings });
    await adopt();
    await hv1.setGuest('stopped');
    await hv1.see(37, 8);
    assert.deepEqual(await drift(), []);
    await hv1.setGuest('running');
    assert.deepEqual(await drift(), [`mac_mismatch ${ip(37)}`]);
  });

  it("on a LAN with a router's DHCP server, an agent must reload its state when a guest with an IP outside ippool's ranges boots on another host", async (t) => {
    const { hv1, hv2, adopt } = await start(t);
    await adopt();
    await hv2.served({ settings });
    let hasBooted = false;
    for await (const { complete } of hv2.feed()) {
      assert.ok(!hasBooted, 'the feed has gone on until its heartbeat');
      if (complete) await hv1.setGuest('booting');
      hasBooted = complete;
    }
  });
});

describe('a VM that comes back', () => {
  it('a recreated VM does not get its former address outside the allocation ranges if another VM has had the address since', async (t) => {
    const { admin, hv1, adopt, set } = await start(t);
    await adopt();
    await hv1.undefine(1);
    await set('other', 37);
    await admin.vms.delete('other');
    assert.equal(await hv1.boot(1), ip(100));
  });

  it('a recreated VM does not get its former address if a user has since removed that address from the allocation ranges', async (t) => {
    const { admin, hv1 } = await start(t);
    await hv1.boot(1);
    await hv1.undefine(1);
    await admin.networks.update('office', { ranges: ['10.1.0.150-10.1.0.199'] });
    assert.equal(await hv1.boot(1), ip(150));
  });

  it('a deleted VM that starts again gets its former addresses back, even if it lists its NICs in another order than before', async (t) => {
    const { hv1, adopt, admin } = await start(t);
    await adopt({ nic: 'eth1' });
    await admin.networks.update('lan', { sticky_seconds: 600 });
    await hv1.report({ bindings: [{ networks: ['office'] }, { networks: ['lan'] }] });
    await admin.allocations.create({ network: 'lan', vm_id: 'vm1', nic: 'eth0', ip: '10.9.0.5', host: 'hv1' });
    await admin.vms.delete('vm1');
    await hv1.report({ bindings: [{ networks: ['office'] }, { networks: ['lan'] }], confirmed: await hv1.held(1) });
    const { dhcp } = await hv1.declare(1, { nics: [nicOf(1, 'office'), nicOf(2)] });
    assert.deepEqual(dhcp.map((entry) => entry.ip).sort(), [ip(37), '10.9.0.5']);
  });
});
