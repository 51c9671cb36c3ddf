import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Client } from '../../../../src/client/client.ts';
import { nodeFetch } from '../../../../src/client/node-fetch.ts';
import { macOf, nicOf } from '../hosts/site.ts';
import { device, HOUR_MS, seen, startObservedSite } from './site.ts';

const pushed = (source: 'lease' | 'neighbor', hosts: number[]) => {
  const resources = hosts.map((host) => ({
    kind: 'address' as const,
    id: `${host}`,
    ip: `10.9.0.${host}`,
    mac: macOf(9),
    source,
  }));
  return { provider: 'dhcp1', listings: [{ kind: 'address' as const, complete: true, resources }] };
};

describe('the address of a stranger', () => {
  it('an address at which a host sees an unknown device is withheld from VMs and reported as drift until that host no longer sees it', async (t) => {
    const { hv1, hv2, allocate, fill, drift } = await startObservedSite(t);
    assert.deepEqual(await hv1.see(seen(2, 9)), [device(2, 9)]);
    assert.equal((await hv2.declare(1)).dhcp[0]?.ip, '10.9.0.3');
    assert.deepEqual(await fill(), [4, 5, 6]);
    await assert.rejects(allocate(), { message: /is used by an unknown device/ });
    await hv2.tell({ gone: [device(2, 9)] });
    assert.deepEqual(await drift(), ['critical in_use_but_free 10.9.0.2']);
    assert.deepEqual(await hv1.tell({ gone: [device(2, 9)] }), []);
    assert.deepEqual([await drift(), await fill()], [[], [2]]);
  });

  it("a range allocation skips an address that an unknown device uses, and that address can be imported as the device's allocation", async (t) => {
    const { admin, hv1, allocate, drift } = await startObservedSite(t);
    await hv1.see(seen(3, 9));
    assert.equal((await allocate({ count: 2 })).ip, '10.9.0.4');
    await admin.drift.remedy({ remedy: 'import', dry_run: false }, { provider: 'ippool-agents' });
    assert.deepEqual(await drift(), []);
    assert.deepEqual(await hv1.see(seen(3, 9)), []);
    assert.equal((await admin.networks.address('lan', '10.9.0.3')).allocation?.mac, macOf(9));
  });

  it("an address at which an unknown device was seen can be requested explicitly, with a warning unless the request has the device's MAC", async (t) => {
    const { url, admin, hv1, drift } = await startObservedSite(t);
    const warnings: string[] = [];
    const { secret: token } = await admin.tokens.create({ name: 'user', role: 'operator' });
    const { allocations, vms } = new Client({
      server: url,
      token,
      fetch: nodeFetch(),
      onWarning: (text) => warnings.push(text),
    });
    await hv1.see(seen(2, 7), seen(3, 8), seen(4, 9));
    await allocations.create({ network: 'lan', ip: '10.9.0.2', mac: macOf(7) });
    await allocations.create({ network: 'lan', ip: '10.9.0.3', mac: macOf(1) });
    await vms.set('web', { nics: [{ name: 'eth0', networks: ['lan'], ips: ['10.9.0.4'], mac: 'auto' }] });
    assert.deepEqual(
      warnings.map((text) => text.split(' at ')[0]),
      [`10.9.0.3 was in use by ${macOf(8)}`, `10.9.0.4 was in use by ${macOf(9)}`],
    );
    await hv1.see(seen(3, 8));
    assert.deepEqual(await drift(), ['critical mac_mismatch 10.9.0.3']);
  });

  it('an address at which an unknown device was seen is given out again once no host has seen the device for a day', async (t) => {
    const { app, hv1, hv2, fill, drift } = await startObservedSite(t);
    await hv1.see(seen(2, 9));
    assert.deepEqual(await hv2.tell({}), []);
    app.pass(23 * HOUR_MS);
    assert.deepEqual(await hv2.tell({}), [device(2, 9)], 'another host looks for it');
    assert.deepEqual(await fill(), [3, 4, 5, 6]);
    app.pass(HOUR_MS);
    assert.deepEqual([await drift(), await fill()], [[], [2]]);
    await app.sightingReports.expire(true);
    assert.equal(app.observed.hasAddresses, false);
  });

  it('a VM gets an address that is already allocated to it or reserved for it, even if an unknown device was seen using that address', async (t) => {
    const { admin, hv1, hv2, restore } = await startObservedSite(t);
    await hv1.declare(1);
    await hv1.see(seen(2, 7), seen(3, 8));
    await hv2.see(seen(4, 9));
    assert.equal((await hv1.declare(1)).dhcp[0]?.ip, '10.9.0.2');
    await admin.networks.reserve('lan', { range: '10.9.0.4', reason: 'its own', vm_id: 'db' });
    assert.equal((await admin.allocations.create({ network: 'lan', vm_id: 'db' })).ip, '10.9.0.4');
    restore();
    const { dhcp } = await hv1.declare(2, { reason: 'recover', nics: [{ ...nicOf(2), ips: ['10.9.0.3'] }] });
    assert.equal(dhcp[0]?.ip, '10.9.0.3');
  });

  for (const settings of [{ sticky_seconds: 600 }, { cooldown_seconds: 600, cooldown_policy: 'oldest' }] as const) {
    it(`with ${Object.keys(settings)[0]} set, a VM gets its released address back if its own MAC was seen using it, but not if a different MAC was`, async (t) => {
      const { admin, hv1, allocate, fill } = await startObservedSite(t);
      await admin.networks.update('lan', settings);
      const get = (vm: number) => allocate({ vm_id: `vm${vm}`, mac: macOf(vm) });
      for (const { id } of [await get(1), await get(2)]) await admin.allocations.release(id);
      await hv1.see(seen(2, 1), seen(3, 9));
      assert.equal((await get(2)).ip, '10.9.0.4');
      assert.deepEqual(await fill(), [5, 6]);
      assert.equal((await get(1)).ip, '10.9.0.2');
    });
  }

  for (const [who, macs] of [
    ['a router', [8, 8, 8, 8]],
    ['a faulty host', [5, 6, 7, 8]],
  ] as const) {
    it(`if ${who} makes most of a network's addresses appear to be in use, ippool allocates them last instead of blocking them`, async (t) => {
      const { hv1, hv2, fill, drift } = await startObservedSite(t);
      await hv1.see(...macs.map((mac, at) => seen(2 + at, mac)));
      await (who === 'a router' ? hv1 : hv2).see(seen(3, 9));
      assert.deepEqual(
        (await drift()).filter((each) => !each.startsWith('info')),
        ['critical in_use_but_free 10.9.0.3'],
      );
      assert.deepEqual(await fill(), [6, 2, 4, 5]);
    });
  }

  it('a released address is allocated last if a device other than its owner was seen using it', async (t) => {
    const { admin, hv1, allocate, fill } = await startObservedSite(t);
    const { id } = await allocate({ mac: macOf(1) });
    await hv1.see(seen(2, 9));
    await admin.allocations.release(id);
    assert.deepEqual(await fill(), [3, 4, 5, 6, 2]);
  });

  it('ippool does not allocate an address that a provider reports in use, but can allocate the same address in a different VRF', async (t) => {
    const { admin, fill, drift } = await startObservedSite(t);
    await admin.networks.add({
      name: 'twin',
      cidr: '10.9.0.0/29',
      vrf: 'blue',
      gateway: '10.9.0.1',
      strategy: 'lowest',
    });
    await admin.discovery.push(pushed('lease', [2, 3, 4]));
    assert.equal((await drift()).length, 3);
    assert.deepEqual(
      [await fill(), await fill({ network: 'twin' })],
      [
        [5, 6],
        [2, 3, 4, 5, 6],
      ],
    );
    await admin.discovery.push(pushed('lease', [2, 4]));
    assert.deepEqual(await fill(), [3]);
  });

  it("a free address is allocated last, not blocked, if discovery saw only a router's proxy ARP or the previous owner's DHCP lease for it", async (t) => {
    const { app, admin, allocate, fill } = await startObservedSite(t);
    const { id } = await allocate();
    await admin.discovery.push(pushed('lease', [2]));
    await admin.discovery.push({ ...pushed('neighbor', [3, 4, 5]), provider: 'arp' });
    app.pass(1000);
    await admin.allocations.release(id);
    assert.deepEqual(await fill(), [6, 2, 3, 4, 5]);
  });
});
