import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { NetworkAllocation } from '../../../../src/api/schemas/allocations.ts';
import type { Network, NetworkStats } from '../../../../src/api/schemas/networks.ts';
import { assertError } from '../../../support/error-response.ts';
import { startSite } from '../../../support/site.ts';

const DHCP = { name: 'dhcp', range: '10.1.0.100-10.1.0.199', purpose: 'dhcp', ttl: 3600, max_ttl: 7200 };
const VIP = { name: 'vip', range: '10.1.0.240', strategy: 'lowest', max_addresses: 1, cooldown_seconds: 60 };

async function start(pools: readonly object[] = [DHCP, VIP]) {
  const site = await startSite();
  const { status, text, body } = await site.post<Network>('/networks', { cidr: '10.1.0.0/24', name: 'vms', pools });
  assert.equal(status, 201, text);
  const allocate = async (vm_id: string, more: object = {}) => {
    const allocated = await site.post('/allocations', { network: 'vms', vm_id, ...more });
    assert.ok(allocated.status < 300, allocated.text);
    return allocated.body;
  };
  const lasting = ({ allocated_at, expires_at }: NetworkAllocation) =>
    expires_at === null ? null : Math.round((Date.parse(expires_at) - Date.parse(allocated_at)) / 1000);
  return { ...site, network: body, allocate, lasting };
}

describe('the pools of a network', () => {
  it('a network\'s pools are unchanged by a PATCH that repeats them, and are removed by "pools": null', async () => {
    const { network, get, patch } = await start();
    assert.deepEqual(network.pools, [DHCP, VIP]);
    const { body } = await patch<Network>('/networks/vms', network);
    assert.deepEqual(body, network);
    assert.equal((await patch<Network>('/networks/vms', { pools: null })).body.pools, undefined);
    assert.equal((await get<Network>('/networks/vms')).body.pools, undefined);
  });

  it('a request that names a pool gets an address in it; others get one outside the pools', async () => {
    const { allocate, post } = await start();
    const { ip, pool } = await allocate('a', { pool: 'dhcp' });
    assert.deepEqual([ip, pool], ['10.1.0.100', 'dhcp']);
    assert.deepEqual((await allocate('a', { pool: 'dhcp' })).ip, ip);
    assert.equal((await allocate('b')).ip, '10.1.0.1');
    const hook = await post<{ ip: string }>('/ip/allocate', { vm_id: 'c', network: 'vms', pool: 'dhcp' });
    assert.equal(hook.body.ip, '10.1.0.101');
    const unknown = await post('/allocations', { network: 'vms', vm_id: 'd', pool: 'nat' });
    assertError(unknown, 400, 'invalid_request', 'pool');
    assertError(
      await post('/allocations', { network: 'vms', vm_id: 'd', pool: 'dhcp', ip: '10.1.0.7' }),
      400,
      'invalid_address',
      'ip',
    );
  });

  it('if pools cover the whole network, a request that names no pool gets an address from the first pool', async () => {
    const { allocate } = await start([
      { name: 'b', share: 50 },
      { name: 'a', share: 50 },
    ]);
    assert.equal((await allocate('a')).pool, 'b');
  });

  it("a lease that exceeds its pool's maximum duration is shortened, and the response reports this in limited_ttl", async () => {
    const { allocate, lasting, post } = await start();
    const usual = await allocate('a', { pool: 'dhcp' });
    assert.deepEqual([lasting(usual), usual.limited_ttl], [3600, undefined]);
    const long = await allocate('b', { pool: 'dhcp', ttl: 86_400 });
    assert.deepEqual([lasting(long), long.limited_ttl], [7200, 7200]);
    const dated = await allocate('c', { ip: '10.1.0.150', expires_at: '2999-01-01' });
    assert.deepEqual([lasting(dated), dated.limited_ttl], [7200, 7200]);
    const renewed = await post(`/allocations/${usual.id}/renew`, { ttl: 9000 });
    assert.equal(renewed.body.limited_ttl, 7200);
    assert.equal(lasting(await allocate('d')), null);
  });

  it('a pool enforces its own quota, and does not reuse a released address during its own cool-down', async () => {
    const { allocate, post, patch } = await start();
    const { id } = await allocate('a', { pool: 'vip' });
    await patch('/networks/vms', { pools: [{ ...VIP, range: '10.1.0.240-10.1.0.249' }] });
    assertError(await post('/allocations', { network: 'vms', vm_id: 'b', ip: '10.1.0.245' }), 409, 'quota_exceeded');
    await post(`/allocations/${id}/release`);
    assert.equal((await allocate('b', { pool: 'vip' })).ip, '10.1.0.241');
  });

  it('each pool has its own usage counts', async () => {
    const { allocate, get, patch } = await start();
    await allocate('a', { pool: 'dhcp' });
    await allocate('b', { pool: 'dhcp', count: 9 });
    await allocate('c');
    await patch('/networks/vms', { excluded: ['10.1.0.190-10.1.0.210'] });
    const { body } = await get<NetworkStats>('/networks/vms/stats');
    assert.deepEqual(body.pools, [
      {
        name: 'dhcp',
        total_ips: 100,
        allocated_ips: 10,
        available_ips: 80,
        cooling_ips: 0,
        fits: 80,
        limited_by: 'addresses',
      },
      {
        name: 'vip',
        total_ips: 1,
        allocated_ips: 0,
        available_ips: 1,
        cooling_ips: 0,
        fits: 1,
        limited_by: 'addresses',
      },
      {
        name: '(outside)',
        total_ips: 155,
        allocated_ips: 1,
        available_ips: 141,
        cooling_ips: 0,
        fits: 141,
        limited_by: 'addresses',
      },
    ]);
  });

  it('a pool that is sized as a percentage of its network takes the first free range that fits, and keeps that range in later updates', async () => {
    const { network, patch } = await start([
      { name: 'a', share: 10 },
      { name: 'b', range: '10.1.0.20-10.1.0.29' },
    ]);
    assert.deepEqual(network.pools, [
      { name: 'a', range: '10.1.0.30-10.1.0.54' },
      { name: 'b', range: '10.1.0.20-10.1.0.29' },
    ]);
    const { body } = await patch<Network>('/networks/vms', { pools: [{ name: 'a', share: 10 }] });
    assert.deepEqual(body.pools, [{ name: 'a', range: '10.1.0.30-10.1.0.54' }]);
  });

  it("a network's pools get 400 if they overlap, lie outside the network, exceed 100 percent, or have contradictory durations", async () => {
    const { patch } = await start();
    for (const pools of [
      [DHCP, DHCP],
      [DHCP, { name: 'x', range: '10.1.0.199' }],
      [{ name: 'x', range: '10.2.0.1' }],
      [{ name: 'x' }],
      [{ name: 'x', range: '10.1.0.1', share: 1 }],
      [
        { name: 'x', share: 60 },
        { name: 'y', share: 60 },
      ],
      [{ name: 'x', range: '10.1.0.1', ttl: 9, max_ttl: 8 }],
      [{ name: 'x', range: '10.1.0.1', min_ttl: 9, max_ttl: 8 }],
    ]) {
      assertError(await patch('/networks/vms', { pools }), 400, 'invalid_request', 'pools');
    }
    assertError(await patch('/networks/vms', { cidr: '10.1.0.0/25' }), 400, 'invalid_request', 'pools');
    assertError(
      await patch('/networks/vms', { pools: [{ name: 'x', range: 'x' }] }),
      400,
      'invalid_request',
      'pools[0].range',
    );
  });
});
