import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { PoolError } from '../../../src/base/errors.ts';
import { NOW } from '../../support/app.ts';
import { settled } from '../../support/manual-store.ts';
import { ELSEWHERE, ipIn, ipOf, isPending, rejects, startService } from '../../support/service.ts';

describe('allocations.allocate', () => {
  it('an allocation is committed with the time, the actor, and the request ID', async () => {
    const { allocate, commit } = await startService();
    const allocation = allocate('a', 'web-1');
    await settled();
    const origin = { at: NOW, actor: 'anna', request_id: 'r-1' };
    const facts = { network: 'default', ip: '10.0.0.2', vm_id: 'a', nic: '', hostname: 'web-1' };
    assert.deepEqual(commit().events, [{ type: 'ip_allocated', ...facts, ...origin }]);
    commit().succeed();
    assert.equal((await allocation).created, true);
  });

  it('an allocation is returned and becomes visible only when it is durable', async () => {
    const { allocate, get, visible, counts, commit } = await startService();
    const allocation = allocate('a');
    assert.equal(await isPending(allocation), true);
    assert.deepEqual(visible(), []);
    assert.deepEqual(counts(), { total: 5, allocated: 0, available: 5 });
    await rejects(get('a'), 'allocation_not_found');
    commit().succeed();
    assert.equal(ipOf(await allocation), '10.0.0.2');
    assert.equal(ipOf(await get('a')), '10.0.0.2');
    assert.deepEqual(counts(), { total: 5, allocated: 1, available: 4 });
  });

  it("a VM's second allocation request waits until its first is stored, and gets the same address", async () => {
    const { allocate, commit, store } = await startService();
    const first = allocate('a');
    const second = allocate('a');
    assert.equal(await isPending(second), true);
    assert.equal(store.commits.length, 1);
    commit().succeed();
    assert.equal(ipOf(await first), ipOf(await second));
    assert.deepEqual([(await first).created, (await second).created], [true, false]);
    assert.equal(store.commits.length, 0);
  });

  it('concurrent allocation requests whose VM UUIDs differ only in letter case create a single allocation', async () => {
    const { allocate, commit, store } = await startService();
    const uuid = '550e8400-e29b-41d4-a716-446655440000';
    const all = [uuid, uuid.toUpperCase(), `550E8400${uuid.slice(8)}`].map((vm_id) => allocate(vm_id));
    await settled();
    assert.equal(store.commits.length, 1);
    commit().succeed();
    const found = await Promise.all(all);
    assert.deepEqual(
      found.map((one) => [ipOf(one), one.allocation.vm_id, one.created]),
      [true, false, false].map((created) => ['10.0.0.2', uuid, created]),
    );
  });

  it("a VM's second allocation request gets an address if its concurrent first request fails", async () => {
    const { allocate, commit } = await startService();
    const first = allocate('a');
    const second = allocate('a');
    await settled();
    commit().fail();
    await rejects(first, 'storage_full');
    await settled();
    commit().succeed();
    assert.equal((await second).created, true);
    assert.equal(ipOf(await second), '10.0.0.2');
  });

  it('concurrent allocation requests of different VMs do not wait for each other, and get different addresses', async () => {
    const { allocate, store } = await startService();
    const all = ['a', 'b', 'c', 'd', 'e'].map((vm_id) => allocate(vm_id));
    await settled();
    assert.equal(store.commits.length, 5);
    for (const commit of [...store.commits].reverse()) commit.succeed();
    assert.equal(new Set((await Promise.all(all)).map(ipOf)).size, 5);
  });

  it('of four concurrent wishes for one MAC, only the first is granted, and the others get a warning', async () => {
    const { ask, durable } = await startService();
    const mac = '52:54:00:00:00:01';
    const results = await durable(Promise.all(['a', 'b', 'c', 'd'].map((vm) => ask(vm, { wishes: { mac } }))));
    const ignored = [undefined, [`mac was ignored: ${mac} is already used by a`]];
    assert.deepEqual(
      results.map(({ allocation, warnings }) => [allocation.attributes.mac, warnings]),
      [[mac, undefined], ignored, ignored, ignored],
    );
  });

  it('if an allocation cannot be stored, its address becomes free again, and concurrent allocations keep their addresses', async () => {
    const { allocate, commit, counts, visible, hold, network } = await startService();
    await hold('a');
    const b = allocate('b');
    const c = allocate('c');
    await settled();
    const lost = ipIn(commit(0).events[0]);
    const kept = ipIn(commit(1).events[0]);
    commit(0).fail();
    await rejects(b, 'storage_full');
    assert.equal(network.free.has(network.offsetOf(lost) ?? -1n), true);
    assert.equal(network.free.has(network.offsetOf(kept) ?? -1n), false);
    commit(0).succeed();
    assert.equal(ipOf(await c), kept);
    assert.deepEqual(visible(), ['a', 'c']);
    assert.deepEqual(counts(), { total: 5, allocated: 2, available: 3 });
  });

  it('the last free address counts as taken while its allocation is being stored, and is available again if storing fails', async () => {
    const { allocate, commit } = await startService('10.0.0.0/30');
    const first = allocate('a');
    await rejects(allocate('b'), 'pool_exhausted');
    commit().fail();
    await rejects(first, 'storage_full');
    const again = allocate('b');
    await settled();
    commit().succeed();
    assert.equal(ipOf(await again), '10.0.0.2');
  });

  it('a node reports an exhausted network only after reading the latest changes, which may have freed an address', async () => {
    const { allocate, hold, store, commit } = await startService('10.0.0.0/30');
    await hold('a');
    store.barriers = 0;
    await rejects(allocate('b'), 'pool_exhausted');
    assert.equal(store.barriers, 1);
    store.atBarrier = () => store.deliver({ type: 'ip_released', ip: '10.0.0.2', vm_id: 'a', ...ELSEWHERE });
    const late = allocate('b');
    await settled();
    commit().succeed();
    assert.equal(ipOf(await late), '10.0.0.2');
  });

  it("a node returns a VM's existing allocation only after checking that no other node has released it", async () => {
    const { allocate, hold, store, commit } = await startService();
    await hold('a');
    store.atBarrier = () => {
      store.atBarrier = () => undefined;
      store.deliver({ type: 'ip_released', ip: '10.0.0.2', vm_id: 'a', ...ELSEWHERE });
    };
    const again = allocate('a');
    await settled();
    commit().succeed();
    assert.equal((await again).created, true);
  });

  it('an allocation is retried with the next free address if another node takes the chosen address first', async () => {
    const { allocate, store, commit } = await startService();
    const allocation = allocate('a');
    await settled();
    store.deliver({ type: 'ip_allocated', ip: '10.0.0.2', vm_id: 'z', ...ELSEWHERE });
    commit().fail(new PoolError('conflict', 'another was first'));
    await settled();
    assert.equal(ipIn(commit().events[0]), '10.0.0.3');
    commit().succeed();
    assert.equal(ipOf(await allocation), '10.0.0.3');
  });

  it('an allocation request fails after repeated write conflicts with other nodes, and frees the address that it had chosen', async () => {
    const { allocate, store, counts, network } = await startService();
    const ended = rejects(allocate('a'), 'conflict');
    let conflicts = 0;
    await settled();
    for (; store.commits.length > 0 && conflicts < 100; conflicts++) {
      store.commits[0]?.fail(new PoolError('conflict', 'another was first'));
      await settled();
    }
    await ended;
    assert.ok(conflicts > 5 && conflicts < 100);
    assert.deepEqual(counts(), { total: 5, allocated: 0, available: 5 });
    assert.equal(network.available, 5n);
    assert.equal(network.free.next(0n), 2n);
  });

  it('a hostname that a repeated allocation request changes becomes visible only after the change is stored', async () => {
    const { allocate, get, hold, commit, store } = await startService();
    await hold('a', 'old');
    assert.equal((await allocate('a')).allocation.attributes.hostname, 'old');
    assert.equal((await allocate('a', 'old')).allocation.attributes.hostname, 'old');
    const changed = allocate('a', 'new');
    await settled();
    assert.equal((await get('a')).allocation.attributes.hostname, 'old');
    commit().fail();
    await rejects(changed, 'storage_full');
    assert.equal((await get('a')).allocation.attributes.hostname, 'old');
    const again = allocate('a', 'new');
    await settled();
    commit().succeed();
    assert.equal((await again).allocation.attributes.hostname, 'new');
    assert.equal((await get('a')).allocation.attributes.hostname, 'new');
    assert.equal(store.commits.length, 0);
  });
});

describe('allocations.get', () => {
  it("a node that is asked for a VM's allocation first reads the latest changes, and so finds one made by another node", async () => {
    const { get, store } = await startService();
    store.atBarrier = () => store.deliver({ type: 'ip_allocated', ip: '10.0.0.5', vm_id: 'z', ...ELSEWHERE });
    assert.equal(ipOf(await get('z')), '10.0.0.5');
  });
});
