import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Tenure } from '../../../../src/api/schemas/history.ts';
import type { Reshaped } from '../../../../src/api/schemas/reshaping.ts';
import { assertError } from '../../../support/error-response.ts';
import { startSite } from '../../../support/site.ts';

/** Two networks side by side, and the first /24 behind them. */
async function startNeighbors() {
  const site = await startSite({ cidr: '172.16.0.0/24' });
  const low = await site.add('10.0.0.0/25', { name: 'web', gateway: 'first' });
  const high = await site.add('10.0.0.128/25', { name: 'more', gateway: 'first', excluded: ['10.0.0.200'] });
  const change = (verb: string, body: object, name = 'web') =>
    site.post<Reshaped>(`/networks/${encodeURIComponent(name)}/${verb}`, body);
  return { ...site, low, high, change };
}

describe('networks that merge', () => {
  it('merged networks become one network with all their contents, as a dry run predicts', async () => {
    const { change, get, give, low, high } = await startNeighbors();
    const one = await give({ network: 'web', vm_id: 'vm-1' });
    const two = await give({ network: 'more', vm_id: 'vm-2', ttl: 600 });
    const dry = await change('merge', { prefix_length: 24, dry_run: true });
    assert.equal(dry.status, 200, dry.text);
    assert.deepEqual((await get('/networks/web')).body, low);
    const done = await change('merge', { prefix_length: 24 });
    assert.deepEqual({ ...dry.body, dry_run: false }, done.body);
    const { before, after } = done.body;
    assert.deepEqual([before.map(({ id }) => id), after.length], [[low.id, high.id], 1]);
    const { id, cidr, gateway, excluded, allocations } = after[0]!;
    // Another router may still have its address.
    assert.deepEqual([id, cidr, gateway, excluded], [low.id, '10.0.0.0/24', '10.0.0.1', ['10.0.0.129', '10.0.0.200']]);
    assert.equal(allocations, 2);
    const where = { network_id: low.id, network: '10.0.0.0/24', gateway: '10.0.0.1', prefix_length: 24 };
    assert.deepEqual((await get(`/allocations/${one.id}`)).body, { ...one, ...where });
    assert.deepEqual((await get(`/allocations/${two.id}`)).body, { ...two, ...where, index: 130 });
    assertError(await get('/networks/more'), 404, 'network_not_found');
    const again = await change('merge', { prefix_length: 24 });
    assert.deepEqual([again.status, again.body.before], [200, []]);
  });

  it('merging networks is refused without a change if their settings differ, or if a VM has an address in both', async () => {
    const { change, get, give, patch, add, post } = await startNeighbors();
    await give({ network: 'web', vm_id: 'vm-1' });
    const { id } = await give({ network: 'more', vm_id: 'vm-1' });
    assertError(await change('merge', { prefix_length: 24 }), 409, 'network_in_use');
    await post(`/allocations/${id}/release`);
    await patch('/networks/more', { strategy: 'lowest', vlan: 7 });
    const refused = await change('merge', { prefix_length: 24 });
    assertError(refused, 409, 'network_in_use');
    assert.match(refused.text, /differs in strategy, vlan: make the settings equal/);
    await patch('/networks/more', { strategy: 'round-robin', vlan: null });
    assertError(await change('merge', { prefix_length: 26 }), 400, 'invalid_request', 'prefix_length');
    const gap = await change('merge', { prefix_length: 23 });
    assertError(gap, 400, 'invalid_request', 'prefix_length');
    assert.match(gap.text, /10\.0\.1\.0 in 10\.0\.0\.0\/23 belongs to no network/);
    await add('10.0.0.0/25', { kind: 'container', name: 'box' });
    assertError(await change('merge', { prefix_length: 24 }), 409, 'network_overlap', 'prefix_length');
    assert.equal((await get<unknown[]>('/networks')).body.length, 3);
  });
});

describe('a network that is resized', () => {
  it('a resized network keeps its ID and its contents, as a dry run predicts', async () => {
    const { change, get, give, low } = await startNeighbors();
    const { id } = await give({ network: 'web', vm_id: 'vm-1' });
    const dry = await change('resize', { cidr: '10.0.0.0/26', dry_run: true });
    assert.equal(dry.status, 200, dry.text);
    assert.deepEqual((await get('/networks/web')).body, low);
    const { body } = await change('resize', { cidr: '10.0.0.0/26' });
    assert.deepEqual({ ...dry.body, dry_run: false }, body);
    const { allocations, reservations: _, ...network } = body.after[0]!;
    assert.deepEqual([network.id, network.cidr, allocations], [low.id, '10.0.0.0/26', 1]);
    assert.deepEqual((await get('/networks/web')).body, network);
    assert.equal((await get(`/allocations/${id}`)).status, 200);
    assert.deepEqual((await change('resize', { cidr: '10.0.0.0/26' })).body.before, []);
  });

  it('resizing a network is refused if an allocation or the gateway would be left outside, or if another network is in the way', async () => {
    const { change, give } = await startNeighbors();
    await give({ network: 'web', vm_id: 'vm-1', ip: '10.0.0.100' });
    assertError(await change('resize', { cidr: '10.0.0.0/26' }), 409, 'network_in_use');
    assertError(await change('resize', { cidr: '10.0.0.64/26' }), 400, 'invalid_request', 'gateway');
    assertError(await change('resize', { cidr: '10.0.0.0/24' }), 409, 'network_overlap', 'cidr');
  });
});

describe('a network that moves to another VRF', () => {
  it('a network that moves to another VRF keeps all its addresses and IDs', async () => {
    const { change, get, give, post, low } = await startNeighbors();
    const { id } = await give({ network: 'web', vm_id: 'vm-1', ip: '10.0.0.9' });
    const dry = await change('move', { vrf: 'blue', dry_run: true });
    assert.equal(dry.status, 200, dry.text);
    assert.deepEqual((await get('/networks/web')).body, low);
    const { body } = await change('move', { vrf: 'blue' });
    assert.deepEqual({ ...dry.body, dry_run: false }, body);
    const { allocations, reservations: _, ...network } = body.after[0]!;
    assert.deepEqual([allocations, network], [1, { ...low, vrf: 'blue' }]);
    const { body: moved } = await get(`/allocations/${id}`);
    assert.deepEqual([moved.ip, moved.vm_id, moved.vrf], ['10.0.0.9', 'vm-1', 'blue']);
    assert.deepEqual((await change('move', { vrf: 'blue' })).body.before, []);
    const ends = async (query: string) =>
      (await get<Tenure[]>(`/history?${query}`)).body.map(({ vrf, reason }) => `${vrf} ${reason ?? 'held'}`);
    const queries = ['vm_id=vm-1', 'ip=10.0.0.9&vrf=default', 'ip=10.0.0.9&vrf=blue'];
    assert.deepEqual(await Promise.all(queries.map(ends)), [
      ['blue held', 'default moved'],
      ['default moved'],
      ['blue held'],
    ]);
    assert.equal((await post(`/allocations/${id}/release`)).status, 204);
    assert.deepEqual(await ends('vm_id=vm-1'), ['blue released', 'default moved']);
  });

  it('moving a network is refused if the target VRF already has its addresses or its name', async () => {
    const { change, add } = await startNeighbors();
    await add('10.0.0.0/24', { vrf: 'blue' });
    assertError(await change('move', { vrf: 'blue' }), 409, 'network_overlap', 'cidr');
    await add('10.9.0.0/24', { vrf: 'green', name: 'web' });
    assertError(await change('move', { vrf: 'green' }, '10.0.0.0/25'), 409, 'network_exists', 'name');
  });
});
