import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertError } from '../../../support/error-response.ts';
import { startSite } from '../../../support/site.ts';

describe('a selector', () => {
  const select = { site: 'a' };

  it('when several networks match an allocation request, the server skips those that are too small for the requested range or prefix', async () => {
    const { add, give, post } = await startSite();
    await add('10.0.0.0/30', select);
    await add('10.1.0.0/24', select);
    await add('fd00::/120', select);
    await add('fd01::/48', select);
    assert.equal((await give({ select, count: 4 })).network, '10.1.0.0/24');
    assert.equal((await give({ select, prefix_length: 64 })).network, 'fd01::/48');
    const ipv4 = { ...select, family: 4 };
    assertError(await post('/allocations', { select: ipv4, count: 254 }), 503, 'pool_exhausted');
    assertError(await post('/allocations', { select: ipv4, count: 300 }), 400, 'invalid_request', 'count');
  });

  for (const setting of ['sticky_seconds', 'cooldown_seconds']) {
    it(`when several networks match an allocation request, a VM gets its reserved address if it has one, or else the address that ${setting} keeps for it`, async () => {
      const { add, give, post } = await startSite();
      await add('10.0.0.0/24', select);
      await add('10.1.0.0/24', { ...select, name: 'second', [setting]: 600 });
      await add('10.2.0.0/24', { ...select, name: 'third' });
      for (const [vm_id, ip] of [
        ['a', '10.1.0.7'],
        ['b', '10.1.0.8'],
      ]) {
        await post(`/allocations/${(await give({ network: 'second', vm_id, ip })).id}/release`);
      }
      await post('/networks/third/reservations', { range: '10.2.0.9', vm_id: 'b', reason: 'its own' });
      assert.equal((await give({ select, vm_id: 'a' })).ip, '10.1.0.7');
      assert.equal((await give({ select, vm_id: 'b' })).ip, '10.2.0.9');
      assert.equal((await give({ select, vm_id: 'c' })).network, '10.0.0.0/24');
    });
  }
});

describe('a failover', () => {
  const VRRP = '00:00:5e:00:01:01';
  async function start() {
    const site = await startSite({ cidr: '10.0.0.0/24', unique_mac: true, cooldown_seconds: 600 });
    const take = (vm_id: string, more: object = {}) =>
      site.post('/allocations', { network: 'default', ip: '10.0.0.240', nic: 'vip', floating: true, vm_id, ...more });
    return { ...site, take };
  }

  it('floating addresses move to another VM together with their VRRP MAC, even in a network that requires unique MACs', async () => {
    const { take, post } = await start();
    for (const [vm_id, status] of [
      ['lb-1', 201],
      ['lb-2', 200],
    ] as const) {
      assert.equal((await take(vm_id, { mac: VRRP })).status, status);
      assert.equal((await take(vm_id, { mac: VRRP, ip: '10.0.0.241', nic: 'vip2' })).status, status);
    }
    assert.equal((await take('lb-1')).body.mac, VRRP);
    assertError(await post('/allocations', { network: 'default', vm_id: 'web', mac: VRRP }), 409, 'mac_taken', 'mac');
  });

  it("a floating address moves to another VM without its MAC if the previous VM's NIC still uses that MAC", async () => {
    const { take, give } = await start();
    const mac = '52:54:00:00:00:01';
    await give({ network: 'default', vm_id: 'lb-1', mac });
    await take('lb-1', { mac });
    assertError(await take('lb-2', { mac }), 409, 'mac_taken', 'mac');
    const { status, body } = await take('lb-2');
    assert.deepEqual([status, body.mac], [200, null]);
  });

  it("reassigning an address to another VM does not report the address's own MAC as a duplicate", async () => {
    const { give, patch } = await start();
    const { id } = await give({ network: 'default', vm_id: 'a', mac: '52:54:00:00:00:01' });
    assert.equal((await patch(`/allocations/${id}`, { vm_id: 'b', force: true })).status, 200);
  });

  it('a released floating address can go to another VM during its cool-down, if that VM requests it as floating on a NIC of the same name', async () => {
    const { take, post, get } = await start();
    await post(`/allocations/${(await take('lb-1')).body.id}/release`);
    assertError(await take('lb-2', { nic: 'other' }), 409, 'address_taken', 'ip');
    assertError(await take('lb-2', { floating: false }), 409, 'address_taken', 'ip');
    assert.equal((await take('lb-2')).status, 201);
    assert.equal((await get<{ cooling_ips: number }>('/networks/default/stats')).body.cooling_ips, 0);
    assert.notEqual(
      (await post('/allocations', { network: 'default', vm_id: 'lb-1', nic: 'vip' })).body.ip,
      '10.0.0.240',
    );
  });

  it('a floating address cannot move to a VM if it is reserved for another VM', async () => {
    const { take, post } = await start();
    await post('/networks/default/reservations', { range: '10.0.0.240', vm_id: 'lb-1', nic: 'vip', reason: 'pinned' });
    assert.equal((await take('lb-1')).status, 201);
    assertError(await take('lb-2'), 409, 'address_reserved', 'ip');
  });
});
