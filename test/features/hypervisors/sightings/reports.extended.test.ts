import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { macOf, nicOf } from '../hosts/site.ts';
import { device, HOUR_MS, seen, startObservedSite } from './site.ts';

describe('the sightings of agents', () => {
  it('reports that a guest is using its own IP are stored at most hourly, and do not start a new scan for mismatches', async (t) => {
    const { app, hv1, hv2 } = await startObservedSite(t);
    await hv1.declare(1);
    await hv1.see(seen(2, 1));
    const { position } = app.feed;
    const { version } = app.observed;
    for (const host of [hv1, hv2]) await host.see(seen(2, 1));
    assert.equal(app.feed.position, position);
    app.pass(HOUR_MS);
    await hv1.see(seen(2, 1));
    assert.equal(app.observed.sightedAt('default', '10.9.0.2')[0]?.seen_at, app.clock.now);
    assert.equal(app.observed.version, version);
  });

  it("a sighting of the wrong MAC at a VM's IP emits a drift_found event, and drift_resolved follows when the device is gone", async (t) => {
    const { app, hv1, drift } = await startObservedSite(t);
    const announced = async () => {
      for (let round = 0; round < 2; round++) await app.announcer.run(() => true);
      return app.feed.last?.events.map(({ type }) => type);
    };
    await hv1.declare(1);
    await hv1.see(seen(2, 9));
    await hv1.see(seen(2, 1));
    assert.deepEqual(await announced(), ['drift_found']);
    assert.deepEqual(await drift(), ['critical mac_mismatch 10.9.0.2']);
    await hv1.tell({ gone: [device(2, 9)] });
    assert.deepEqual(await announced(), ['drift_resolved']);
  });

  it("sightings of a migrating VM, a VM's second NIC, a gateway, or a floating or just released address are not reported as drift", async (t) => {
    const { admin, hv1, hv2, allocate, drift } = await startObservedSite(t);
    const nics = [nicOf(1), nicOf(2)];
    await hv1.declare(1, { nics });
    await allocate({ ip: '10.9.0.6', floating: true, nic: 'vip', mac: macOf(5) });
    await hv2.declare(1, { nics, reason: 'migrate' });
    await hv1.see(seen(1, 9), seen(2, 1), seen(3, 1), seen(6, 6));
    await hv2.update(1, { migration: 'completed' });
    assert.deepEqual(await hv2.see(seen(2, 1), seen(6, 7)), []);
    assert.deepEqual(await drift(), []);
    await admin.vms.delete('vm1');
    await hv2.see(seen(2, 1));
    for (const host of [hv1, hv2]) await host.confirm(1);
    assert.deepEqual(await drift(), []);
  });

  it('a MAC seen at an address counts as drift only if it was seen after the address last changed its owner', async (t) => {
    const { app, admin, hv1, allocate, drift } = await startObservedSite(t);
    const released = await allocate({ mac: macOf(1) });
    const changed = await allocate({ mac: macOf(2) });
    app.pass(60_000);
    await hv1.see(seen(2, 1), seen(3, 9));
    await admin.allocations.release(released.id);
    await admin.allocations.update(changed.id, { mac: macOf(3) });
    await allocate({ ip: '10.9.0.4', mac: macOf(4) });
    assert.deepEqual(await hv1.tell({ gone: [] }), [device(3, 9), device(2, 1)], 'both may still be there');
    const check = await hv1.see(seen(2, 1, 30), seen(3, 2, 30), seen(4, 8, 30));
    assert.deepEqual(check.slice(0, 3), [device(2, 1), device(3, 2), device(4, 8)]);
    assert.deepEqual(await drift(), []);
    await hv1.see(seen(2, 1), seen(3, 2));
    assert.deepEqual(await drift(), ['critical in_use_but_free 10.9.0.2', 'critical mac_mismatch 10.9.0.3']);
  });

  it("ippool remembers for a day on which host a guest's MAC was reported, but ignores MACs that are only in a host's neighbor table", async (t) => {
    const { app, hv1, hv2 } = await startObservedSite(t);
    const hosts = () => [1, 2, 3].map((vm) => app.sightings.lastHostOf(app.pool.labelled('lan')[0]!, macOf(vm)));
    await hv1.tell({ guests: [{ vrf: 'default', mac: macOf(1) }] });
    await hv2.see(seen(2, 1), { ...seen(3, 2), source: 'lease' }, seen(4, 3));
    assert.deepEqual(hosts(), ['hv1', 'hv2', undefined]);
    app.pass(24 * HOUR_MS);
    assert.deepEqual(hosts(), [undefined, undefined, undefined]);
  });

  it("a host's report of guest MACs has no effect on networks that the host does not serve", async (t) => {
    const { app, admin, hv1, hv2 } = await startObservedSite(t);
    await admin.networks.add({ name: 'other', cidr: '10.8.0.0/24', unique_mac: true });
    await hv2.report({ bindings: [{ networks: ['other'] }] });
    await hv2.declare(1, { nics: [{ ...nicOf(1), networks: ['other'] }] });
    const guests = [1, 2].map((vm) => ({ vrf: 'default', mac: macOf(vm) }));
    await hv1.tell({ guests: guests.slice(0, 1) });
    await hv2.tell({ guests });
    const hostsIn = (name: string) =>
      guests.map(({ mac }) => app.sightings.lastHostOf(app.pool.labelled(name)[0]!, mac));
    assert.deepEqual(hostsIn('lan'), ['hv1', undefined]);
    assert.deepEqual(hostsIn('other'), [undefined, 'hv2']);
  });

  it("a host's reports of devices seen on the LAN are refused if invalid, and ignored outside the host's networks", async (t) => {
    const { app, admin, hv1 } = await startObservedSite(t);
    await admin.networks.add({ cidr: '10.8.0.0/24' });
    await hv1.tell({
      seen: [
        { ...seen(2, 9), ip: '10.8.0.2' },
        { ...seen(2, 9), vrf: 'blue' },
      ],
      guests: [{ vrf: 'blue', mac: macOf(1) }],
    });
    for (const fault of [{ ip: '10.9.0' }, { mac: 'ff:ff:ff:ff:ff:ff' }, { age: -1 }]) {
      await assert.rejects(hv1.see(seen(2, 9), { ...seen(3, 9), ...fault }), { status: 400 });
    }
    await assert.rejects(hv1.client.hosts.reportSightings('hv2', {}), { code: 'forbidden' });
    const listings = [{ kind: 'vm', complete: true, resources: [] }] as const;
    await assert.rejects(admin.discovery.push({ provider: 'ippool-agents', listings }), { code: 'provider_conflict' });
    assert.equal(app.observed.sources.size, 0);
  });

  it('if an address is seen in use by many MACs to which it is not allocated, the server remembers at most four of those MACs', async (t) => {
    const { app, hv1 } = await startObservedSite(t);
    await hv1.see(...[1, 2, 3, 4, 5].map((mac) => seen(2, mac)));
    await hv1.see(seen(2, 6));
    assert.equal(app.observed.unexpected.size, 4);
  });

  it('at most 256 sightings are stored for a MAC that is seen at IPs that are not allocated to it', async (t) => {
    const { app, admin, hv1 } = await startObservedSite(t);
    await admin.networks.add({ name: 'six', cidr: 'fd00::/64', unique_mac: true });
    await hv1.report({ bindings: [{ networks: ['six'] }] });
    await hv1.see(...Array.from({ length: 300 }, (_, at) => ({ ...seen(2, 9), ip: `fd00::1:${at}` })));
    assert.equal(app.observed.unexpected.size, 256);
    await admin.providers.remove('ippool-agents');
    assert.deepEqual([app.observed.unexpected.size, app.observed.hasAddresses], [0, false]);
  });
});
