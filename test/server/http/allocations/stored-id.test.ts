import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { NetworkAllocation } from '../../../../src/api/schemas/allocations.ts';
import type { ReconcileResponse } from '../../../../src/api/schemas/host-lists.ts';
import type { IpAllocated } from '../../../../src/core/pool/events/events.ts';
import { MemoryStore } from '../../../../src/core/store/memory.ts';
import { NOW } from '../../../support/app.ts';
import { startSite } from '../../../support/site.ts';

const ID = 'ac100063-0';

/** A site in which vm-a got 172.16.0.9 by an event with an id: that of 172.16.0.99, long ago. */
async function start() {
  const store = new MemoryStore();
  const site = await startSite({ store });
  const event: IpAllocated = {
    type: 'ip_allocated',
    network: 'default',
    ip: '172.16.0.9',
    id: ID,
    vm_id: 'vm-a',
    nic: '',
    at: NOW,
    actor: 'import',
    request_id: 'r',
  };
  await store.commit([event]);
  site.pass(1000);
  const path = `/allocations/${ID}`;
  return { ...site, path, store };
}

describe('an allocation with a stored id', () => {
  it('an address that was imported with its own allocation ID shows that ID in every response', async () => {
    const { get, post, patch, path } = await start();
    assert.equal((await get(path)).body.ip, '172.16.0.9');
    assert.equal((await get<NetworkAllocation[]>('/allocations')).body[0]?.id, ID);
    assert.equal((await post('/allocations', { network: 'default', vm_id: 'vm-a' })).body.id, ID);
    const bulk = await post<{ results: { allocation: NetworkAllocation }[] }>('/allocations/bulk', {
      requests: [{ network: 'default', vm_id: 'vm-a' }],
    });
    assert.equal(bulk.body.results[0]?.allocation.id, ID);
    assert.equal((await patch(path, { hostname: 'web' })).body.id, ID);
    assert.equal((await get(path)).body.hostname, 'web');
    assert.equal((await post(`${path}/renew`, { ttl: 60 })).body.id, ID);
    const { body } = await post<ReconcileResponse>('/reconcile', { network: 'default', live: ['vm-b'], force: true });
    assert.equal(body.missing[0]?.id, ID);
  });

  it('an allocation that was imported with its own ID keeps that ID after its release', async () => {
    const { get, post, path } = await start();
    assert.equal((await post(`${path}/release`)).status, 204);
    const { body } = await get(path);
    assert.deepEqual([body.id, body.ip, body.status], [ID, '172.16.0.9', 'released']);
    assert.equal((await get<NetworkAllocation[]>('/allocations?status=released')).body[0]?.id, ID);
  });

  it('looking up a released or unknown allocation by ID searches the history only once', async (t) => {
    const { get, post, path, store } = await start();
    assert.equal((await post(`${path}/release`)).status, 204);
    const { mock } = t.mock.method(store.history, 'search');
    assert.equal((await get(path)).status, 200);
    assert.equal(mock.callCount(), 1);
    assert.equal((await get(`/allocations/ac100009-${(NOW - 1).toString(36)}`)).status, 404);
    assert.equal(mock.callCount(), 2);
  });

  it('an address that was imported with its own allocation ID is not found under the ID that ippool would have generated', async () => {
    const { get, post, path } = await start();
    const derived = `/allocations/ac100009-${NOW.toString(36)}`;
    assert.equal((await get(derived)).status, 404);
    assert.equal((await post(`${path}/release`)).status, 204);
    assert.equal((await get(derived)).status, 404);
  });
});
