import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Summary } from '../../../../src/api/schemas/summary.ts';
import { startSite } from '../../../support/site.ts';

describe('GET /api/v1/summary', () => {
  it('GET /summary counts addresses, full networks, leases that expire within a day, and VMs that are missing from their hypervisor', async () => {
    const { post, get } = await startSite({ cidr: '10.0.0.0/29' });
    await post('/networks', { cidr: '10.0.0.0/8', kind: 'container', name: 'site' });
    await post('/networks', { cidr: '10.1.0.0/24', name: 'web', account: 'aws:1', labels: { team: 'web' } });
    await post('/networks', { cidr: 'fd00::/64', vrf: 'six' });
    for (const vm_id of ['a', 'b', 'c', 'd', 'e']) await post('/ip/allocate', { vm_id });
    await post('/allocations', { network: 'web', vm_id: 'soon', ttl: 3600 });
    await post('/allocations', { network: 'web', vm_id: 'later', ttl: 90_000 });
    await post('/reconcile', { live: ['a', 'b', 'c', 'd', 'soon', 'later'] });
    const { body } = await get<Summary>('/summary');
    const { networks, addresses, levels, fullest, containers, expiring, missing, groups } = body;
    assert.deepEqual({ networks, expiring, missing }, { networks: 3, expiring: 1, missing: 1 });
    assert.deepEqual(addresses[0], {
      family: 4,
      networks: 2,
      total: 264,
      allocated: 7,
      available: 252,
      fits: 252,
      cooling: 0,
      reserved: 5,
    });
    assert.deepEqual([addresses[1]?.family, addresses[1]?.total], [6, 2 ** 64]);
    assert.deepEqual(
      levels.map((level) => level.networks),
      [1, 1, 1],
    );
    assert.deepEqual([fullest[0]?.id, fullest[0]?.stats.utilization_percent], ['default', 100]);
    assert.deepEqual(
      containers.map(({ id: _, ...container }) => container),
      [{ name: 'site', vrf: 'default', cidr: '10.0.0.0/8', total: 2 ** 24, networks: 2, used: 264, allocated: 7 }],
    );
    assert.deepEqual(groups.account, [
      { name: null, networks: 2, allocated: 5 },
      { name: 'aws:1', networks: 1, allocated: 2 },
    ]);
    assert.deepEqual(groups.label, [{ name: 'team=web', networks: 1, allocated: 2 }]);
  });

  it('GET /summary can be filtered by VRF, tenant, account, or label, but its breakdown by VRF always lists every VRF', async () => {
    const { post, get } = await startSite();
    await post('/networks', { cidr: '10.1.0.0/24', account: 'aws:1', vrf: 'blue', labels: { team: 'web' } });
    await post('/tenants', { name: 'acme', vrfs: ['blue'] });
    for (const [query, networks] of [
      ['vrf=blue', 1],
      ['tenant=acme', 1],
      ['tenant=acme&vrf=default', 0],
      ['account=aws:1', 1],
      ['label=team', 1],
    ] as const) {
      const { body } = await get<Summary>(`/summary?${query}`);
      assert.equal(body.networks, networks, query);
      assert.equal(body.groups.vrf.length, 2, query);
    }
  });
});
