import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { macOf } from '../hosts/site.ts';
import { HOUR_MS, seen, startObservedSite } from './site.ts';

const ip = (host: number) => `10.9.0.${host}`;
/** A report that pins each 10.9.0.HOST to the MAC of `vmMAC`. */
const pinning = (...pins: [host: number, mac?: number][]) => ({
  pins: [{ binding: 0, addresses: pins.map(([host, mac]) => ({ ip: ip(host), ...(mac && { mac: macOf(mac) }) })) }],
});

async function start(t: TestContext) {
  const site = await startObservedSite(t);
  const started = async (vm: number, more?: object) => (await site.hv1.declare(vm, more)).dhcp[0]?.ip;
  const released = async (host: number, settings: object) => {
    await site.admin.networks.update('lan', settings);
    await site.admin.allocations.release((await site.allocate({ vm_id: 'former', ip: ip(host) })).id);
  };
  const shortCall = (body: object) => site.admin.ip.allocate(body);
  return { ...site, started, released, shortCall };
}
type Site = Awaited<ReturnType<typeof start>>;

describe('a pinned address', () => {
  it("an address in a host's static DHCP entry goes to a new NIC with the entry's MAC, and not to other VMs", async (t) => {
    const { hv1, hv2, admin, allocate, started, fill, drift } = await start(t);
    await hv1.report(pinning([2, 1], [3, 2], [4, 3], [5]));
    assert.deepEqual(await fill(), [6]);
    await assert.rejects(hv2.declare(4), { code: 'pool_exhausted', message: /on hv1.* delete ip-dhcp-host/ });
    assert.equal((await allocate({ mac: macOf(3) })).ip, ip(4));
    const { nics } = await admin.vms.set('web', { nics: [{ name: 'eth0', mac: macOf(2), networks: ['lan'] }] });
    assert.equal(nics[0]?.addresses[0]?.ip, ip(3));
    assert.equal(await started(1), ip(2));
    assert.deepEqual([await admin.networks.reservations('lan'), await drift()], [[], []]);
  });

  it("a host's static DHCP entry overrides a request's preferred address, but not a request that requires that exact address", async (t) => {
    const { hv1, allocate, shortCall } = await start(t);
    await hv1.report(pinning([2, 1], [4, 2]));
    const other = await shortCall({ vm_id: 'other', ip: ip(2) });
    const own = await shortCall({ vm_id: 'own', ip: ip(6), mac: macOf(2) });
    assert.deepEqual([other.ip, own.ip], [ip(3), ip(4)]);
    for (const { warnings } of [other, own]) assert.match(String(warnings), /pinned/);
    assert.equal((await allocate({ ip: ip(2) })).ip, ip(2));
  });

  it("the warning that an address is in a host's static DHCP entry does not reveal the entry's MAC to another host", async (t) => {
    const { hv1, hv2 } = await start(t);
    await hv1.report(pinning([2, 1]));
    const warnings = String((await hv2.client.ip.allocate({ vm_id: 'other', ip: ip(2) })).warnings);
    assert.match(warnings, /pinned to a client/);
    assert.ok(!warnings.includes(macOf(1)), warnings);
  });

  it('a released address does not return to its previous owner once a host has a static DHCP entry for it with another MAC', async (t) => {
    const { hv1, released, allocate } = await start(t);
    await released(4, { sticky_seconds: 600 });
    await hv1.report(pinning([4, 1]));
    assert.equal((await allocate({ vm_id: 'former' })).ip, ip(2));
  });

  for (const [state, prepare] of Object.entries({
    'sticky for another VM': (site: Site) => site.released(4, { sticky_seconds: 600 }),
    "outside the network's allocation ranges": (site: Site) =>
      site.admin.networks.update('lan', { ranges: [`${ip(2)}-${ip(3)}`] }),
  })) {
    it(`an address in a host's static DHCP entry goes to the entry's MAC although the address is ${state}`, async (t) => {
      const site = await start(t);
      await prepare(site);
      await site.hv1.report(pinning([4, 1]));
      assert.equal(await site.started(1), ip(4));
    });
  }

  for (const [state, prepare] of Object.entries({
    allocated: (site: Site) => site.allocate({ ip: ip(2) }),
    held: (site: Site) => site.hv2.declare(2).then(() => site.admin.vms.delete('vm2')),
    'in its cool-down': (site: Site) => site.released(2, { cooldown_seconds: 600 }),
    reserved: (site: Site) => site.admin.networks.reserve('lan', { range: ip(2), reason: 'printer' }),
    'used by another device': (site: Site) => site.hv1.see(seen(2, 9)),
  })) {
    it(`if the address in a VM's static DHCP entry is ${state}, the VM starts only by force, and gets a different address`, async (t) => {
      const site = await start(t);
      await prepare(site);
      await site.hv1.report(pinning([2, 1]));
      await assert.rejects(site.started(1), { code: 'address_mismatch' });
      await assert.rejects(site.admin.vms.get('vm1'), { code: 'allocation_not_found' });
      assert.equal(await site.started(1, { force: true }), ip(3));
    });
  }

  it("a host's new static DHCP entry does not change the address that a NIC already has", async (t) => {
    const { hv1, started } = await start(t);
    await started(1);
    await hv1.report(pinning([4, 1]));
    assert.equal(await started(1), ip(2));
  });

  it("an address in a host's static DHCP entry is withheld until the host removes the entry or is declared dead", async (t) => {
    const { hv1, hv2, admin, fill } = await start(t);
    await hv1.report(pinning([2, 1], [3, 2]));
    await hv2.report(pinning([3, 2]));
    await hv1.report();
    assert.deepEqual(await fill(), [4, 5, 6]);
    await hv1.report(pinning());
    assert.deepEqual(await fill(), [2]);
    await admin.hosts.declareDead('hv2', { force: true });
    assert.deepEqual(await fill(), [3]);
  });

  it('a sticky address outside the allocation ranges returns to its previous owner once no host reports a static DHCP entry for it', async (t) => {
    const { app, admin, hv1, allocate } = await start(t);
    await admin.networks.update('lan', { ranges: [`${ip(2)}-${ip(3)}`], sticky_seconds: 7 * 86_400 });
    await admin.allocations.release((await allocate({ vm_id: 'former', ip: ip(4), outside_ranges: true })).id);
    await hv1.report(pinning([4, 1]));
    app.pass(25 * HOUR_MS);
    await app.sightingReports.expire(true);
    assert.equal((await allocate({ vm_id: 'former' })).ip, ip(4));
  });

  it("a host's static DHCP entry stops blocking its address after a day without a report", async (t) => {
    const { app, hv1, hv2, fill } = await start(t);
    await hv2.report(pinning([3, 2]));
    for (let reports = 0; reports < 3; reports++) {
      await hv1.report(pinning([2, 1]));
      app.pass(9 * HOUR_MS);
    }
    await app.sightingReports.expire(true);
    assert.deepEqual(await fill(), [3, 4, 5, 6]);
  });
});
