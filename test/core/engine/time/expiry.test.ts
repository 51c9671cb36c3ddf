import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseRange } from '../../../../src/base/net/range.ts';
import { PoolError } from '../../../../src/base/errors.ts';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { NOW } from '../../../support/app.ts';
import { settled } from '../../../support/manual-store.ts';
import { SCOPE, startService, requestOf } from '../../../support/service.ts';

describe('expired leases', () => {
  const conflict = () => new PoolError('conflict', 'another was first');
  const typesOf = (events: readonly PoolEvent[]) => events.map(({ type }) => type);

  it('the release of an expired lease does not delay requests that do not need its address', async () => {
    const { ask, pass, durable, networks, commit, store } = await startService();
    await durable(ask('a', { ttl: 10 }));
    await durable(ask('b', { ttl: 100 }));
    pass(11_000);
    const swept = networks.sweep(SCOPE);
    const others = [ask('b', { ttl: 100 }), ask('c')];
    await settled();
    assert.deepEqual(
      store.commits.map(({ events }) => typesOf(events)),
      [['ip_released'], ['ip_updated'], ['ip_allocated']],
    );
    commit(2).succeed();
    commit(1).succeed();
    await Promise.all(others);
    commit().succeed();
    await swept;
  });

  it("a VM's allocation request releases the VM's own expired lease, and leaves the expired leases of other VMs for later", async () => {
    const { ask, pass, durable, commit, visible } = await startService();
    for (const vm of ['a', 'b']) await durable(ask(vm, { ttl: 10 }));
    pass(11_000);
    const again = ask('b', { ttl: 10 });
    await settled();
    assert.equal(commit().events.length, 1);
    assert.equal((await durable(again)).created, true);
    assert.deepEqual(visible(), ['a', 'b']);
  });

  it('a VM\'s allocation request fails with "conflict" if every attempt to release the VM\'s expired lease hits a write conflict', async () => {
    const { ask, pass, durable, commit, store } = await startService();
    await durable(ask('a', { ttl: 10 }));
    pass(11_000);
    const refused = assert.rejects(ask('a'), { code: 'conflict' });
    for (let tries = 0; tries < 16; tries++) {
      await settled();
      assert.deepEqual(typesOf(commit().events), ['ip_released']);
      commit().fail(conflict());
    }
    await refused;
    assert.deepEqual(store.commits, []);
    assert.equal((await durable(ask('a'))).created, true);
  });

  it('a dual-stack request replaces the expired leases of both address families', async () => {
    const { askAll, add, pass, durable } = await startService();
    await add('fd00:1::/64', 'six');
    const both = () => durable(askAll(requestOf('a', { ttl: 10 }), requestOf('a', { ttl: 10, network: 'six' })));
    await both();
    pass(11_000);
    for (const { created, allocation } of await both()) {
      assert.equal(created, true);
      assert.equal(allocation.attributes.expires_at, NOW + 21_000);
    }
  });

  it('releasing expired leases does not exceed the size limit of a commit', async () => {
    const { askAll, ask, pass, durable, commit, allocations } = await startService('10.0.0.0/24', { atOnce: 2 });
    const requests = ['a', 'b', 'c'].map((vm) => requestOf(vm, { ttl: 10 }));
    await durable(askAll(...requests));
    await durable(ask('d', { ttl: 10 }));
    pass(11_000);
    const again = allocations.allocateAll(SCOPE, requests);
    const sizes: number[] = [];
    while (sizes.length < 3) {
      await settled();
      sizes.push(commit().events.length);
      commit().succeed();
    }
    await again;
    assert.deepEqual(sizes, [2, 1, 3]);
  });

  it('expired leases cannot be renewed while the store is full, also in a cluster', async () => {
    for (const isSweptBefore of [false, true]) {
      const { ask, pass, durable, commit, store, networks } = await startService(undefined, { timeoutMs: 60_000 });
      await durable(ask('a', { ttl: 10 }));
      pass(11_000);
      const first = isSweptBefore ? networks.sweep(SCOPE) : ask('b');
      await settled();
      store.writable = false;
      commit().fail();
      await assert.rejects(first, { code: 'storage_full' });
      const again = ask('a');
      await settled();
      commit().fail();
      await assert.rejects(again, { code: 'storage_full' });
    }
  });
});

describe('the sweeper', () => {
  it('the periodic cleanup releases all expired leases even if every second write conflicts with a write of another cluster node', async () => {
    const { askAll, pass, durable, network, store, networks } = await startService('10.0.0.0/24', { atOnce: 1 });
    await durable(askAll(...Array.from({ length: 20 }, (_, n) => requestOf(`vm-${n}`, { ttl: 10 }))));
    pass(11_000);
    const swept = networks.sweep(SCOPE);
    swept.catch(() => undefined);
    for (let isFirst = true; network.count > 0; isFirst = !isFirst) {
      await settled();
      const [commit] = store.commits;
      if (!commit) break;
      if (isFirst) commit.fail(new PoolError('conflict', 'another was first'));
      else commit.succeed();
    }
    await swept;
    assert.equal(network.count, 0);
  });

  it('the periodic cleanup skips an expired reservation whose network is being removed', async () => {
    const { networks, reservations, add, pass, commit, durable, store } = await startService();
    const network = await add('10.9.0.0/24', 'other');
    const range = parseRange('10.9.0.9') ?? assert.fail();
    await durable(reservations.add(SCOPE, 'other', { range, reason: 'r', owner: undefined, expires_at: NOW + 60_000 }));
    pass(61_000);
    const removed = networks.remove(SCOPE, network.id, false);
    await settled();
    const swept = networks.sweep(SCOPE);
    await settled();
    commit().succeed();
    await removed;
    await swept.catch(() => undefined);
    await settled();
    assert.deepEqual(store.commits, []);
  });

  it('the periodic cleanup of expired leases and reservations continues in other networks after conflicts in one network', async () => {
    const { ask, add, networks, reservations, pass, durable, store, network } = await startService();
    const other = await add('10.9.0.0/24', 'other');
    const range = parseRange('10.0.0.6') ?? assert.fail();
    const expires_at = NOW + 10_000;
    await durable(reservations.add(SCOPE, 'default', { range, reason: 'r', owner: undefined, expires_at }));
    await durable(ask('a', { ttl: 10 }));
    await durable(ask('a', { ttl: 10, network: 'other' }));
    pass(11_000);
    const swept = assert.rejects(networks.sweep(SCOPE), { code: 'conflict' });
    for (let tries = 0; tries < 100; tries++) {
      await settled();
      const [commit] = store.commits;
      if (!commit) break;
      if (tries < 16) commit.fail(new PoolError('conflict', 'another was first'));
      else commit.succeed();
    }
    await swept;
    assert.deepEqual([network.reservations.size, other.count], [0, 0]);
  });

  it('the periodic cleanup of expired leases gives up after repeated write conflicts', async () => {
    const { ask, pass, commit, durable, networks, store } = await startService();
    await durable(ask('a', { ttl: 10 }));
    pass(11_000);
    const swept = assert.rejects(networks.sweep(SCOPE), { code: 'conflict' });
    let tries = 0;
    await settled();
    while (store.commits.length > 0 && tries < 100) {
      tries++;
      commit().fail(new PoolError('conflict', 'another was first'));
      await settled();
    }
    assert.equal(tries, 16);
    await swept;
  });

  it('an allocation in a full network proceeds once an expired lease is released, without waiting for leases that expire later', async () => {
    const { ask, pass, commit, durable, hold } = await startService();
    await durable(ask('a', { ttl: 10 }));
    await durable(ask('b', { ttl: 20 }));
    for (const vm of ['x', 'y', 'z']) await hold(vm); // now it is full
    pass(11_000);
    const late = ask('c');
    await settled();
    assert.equal(commit().events[0]?.type, 'ip_released');
    pass(11_000); // b expires while the release of a is being written
    commit().succeed();
    await settled();
    assert.deepEqual(
      commit().events.map(({ type }) => type),
      ['ip_allocated'],
    );
    commit().succeed();
    await late;
  });
});
