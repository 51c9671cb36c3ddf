import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { NetworkAllocation } from '../../../../src/api/schemas/allocations.ts';
import type { Network } from '../../../../src/api/schemas/networks.ts';
import { startIntake } from './imports.ts';

const AT = '2026-01-01T00:00:00Z';
const network = (id: string, cidr: string, more: object = {}) => {
  return { id, cidr, excluded: [], strategy: 'lowest', created_at: AT, updated_at: AT, ...more };
};
const allocation = (ip: string, more: object = {}) => ({
  network: 'a',
  ip,
  vm_id: `vm-${ip}`,
  allocated_at: AT,
  ...more,
});
const exported = (rows: { networks: unknown[]; allocations?: unknown[] }) => ({
  format: 'ippool',
  version: 1,
  ...rows,
});

describe('POST /api/v1/import of an export', () => {
  it('importing an export is refused if a network has a duplicate name or an invalid setting, such as an unusable gateway', async () => {
    const { refused } = await startIntake();
    const networks = [
      network('a', '10.1.0.0/24', { name: 'vms' }),
      network('b', '10.2.0.0/24', { name: 'vms' }),
      network('c', '10.3.0.0/24', { name: 'a' }),
      network('vms', '10.4.0.0/24'),
      network('d', '10.5.0.0/24', { name: '10.1.0.0/24' }),
      network('e', '10.6.0.0/24', { gateway: '10.6.0.0' }),
      network('f', '0.0.0.0/0', { vrf: 'blue' }),
      network('g', '10.7.0.0/24', { cooldown_seconds: 1e300 }),
      network('h', '10.8.0.0/24', { sticky_seconds: 1e300 }),
    ];
    assert.deepEqual(await refused(exported({ networks })), [
      ['networks', 1, 'name', 'network_exists'],
      ['networks', 2, 'name', 'network_exists'],
      ['networks', 3, 'id', 'network_exists'],
      ['networks', 4, 'name', 'invalid_request'],
      ['networks', 5, 'gateway', 'invalid_request'],
      ['networks', 6, 'cidr', 'invalid_request'],
      ['networks', 7, 'cooldown_seconds', 'invalid_request'],
      ['networks', 8, 'sticky_seconds', 'invalid_request'],
    ]);
  });

  it('importing an export is refused if an allocation has an invalid timestamp, lease time, or prefix length', async () => {
    const { refused } = await startIntake();
    const allocations = [
      allocation('10.1.0.1', { allocated_at: '9999-01-01' }),
      allocation('10.1.0.2', { allocated_at: '1969-12-31' }),
      allocation('10.1.0.3', { ttl: 1e300 }),
      allocation('10.1.0.4', { prefix_length: 999 }),
      allocation('10.1.0.5', { prefix_length: 24 }),
    ];
    assert.deepEqual(await refused(exported({ networks: [network('a', '10.1.0.0/24')], allocations })), [
      ['allocations', 0, 'allocated_at', 'invalid_request'],
      ['allocations', 1, 'allocated_at', 'invalid_request'],
      ['allocations', 2, 'ttl', 'invalid_request'],
      ['allocations', 3, 'prefix_length', 'invalid_request'],
      ['allocations', 4, 'prefix_length', 'invalid_request'],
    ]);
  });

  it('importing an export from a machine whose clock is ahead does not make existing leases expire early', async () => {
    const { taken, give, get, post } = await startIntake();
    const leased = await give({ network: 'default', vm_id: 'leased', ttl: 60 });
    const allocated_at = new Date(Date.parse(leased.allocated_at) + 300_000).toISOString();
    const allocations = [allocation('10.1.0.9', { allocated_at, hostname: 'Zoë (old)' })];
    const rows = { networks: [network('a', '10.1.0.0/24')], allocations };
    await taken(exported(rows));
    const id = `0a010009-${Date.parse(allocated_at).toString(36)}`;
    const { ip, hostname } = (await get(`/allocations/${id}`)).body;
    assert.deepEqual([ip, hostname], ['10.1.0.9', 'Zoë (old)']);
    assert.equal((await post(`/allocations/${id}/release`)).status, 204);
    assert.equal((await get<NetworkAllocation[]>('/allocations?vm_id=leased')).body.length, 1);
  });

  it('importing an export replaces an empty network on the server that has the ID of one imported network and the CIDR of another', async () => {
    const { taken, post, get } = await startIntake();
    const { id } = (await post<Network>('/networks', { cidr: '10.9.0.0/24' })).body;
    const networks = [network('x', '10.9.0.0/24'), network(id, '10.1.0.0/24'), network('y', '10.2.0.0/24')];
    await taken(exported({ networks, allocations: [allocation('10.1.0.5', { network: id })] }));
    const rows = (await get<Network[]>('/networks')).body.map((each) => [each.id, each.cidr]);
    assert.deepEqual(rows.slice(1), [
      ['x', '10.9.0.0/24'],
      [id, '10.1.0.0/24'],
      ['y', '10.2.0.0/24'],
    ]);
  });

  it('importing an export is refused if two of its networks share an ID or a CIDR, even if one of the two is already on the server', async () => {
    const { refused, post, get } = await startIntake();
    const { id } = (await post<Network>('/networks', { cidr: '10.9.0.0/24' })).body;
    const kept = (await get<{ networks: { id: string }[] }>('/export')).body.networks.filter((each) => each.id === id);
    assert.equal(kept.length, 1);
    const networks = [...kept, network('z', '10.9.0.0/24'), network(id, '10.3.0.0/24')];
    assert.deepEqual(await refused(exported({ networks, allocations: [allocation('10.9.0.5', { network: id })] })), [
      ['networks', 1, 'cidr', 'network_overlap'],
      ['networks', 2, 'id', 'network_exists'],
    ]);
  });
});
