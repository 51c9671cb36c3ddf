import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { PoolError } from '../../../src/base/errors.ts';
import { settled } from '../../support/manual-store.ts';
import { SCOPE, startService, requestOf } from '../../support/service.ts';

describe('bulk.allocate', () => {
  it('a bulk allocation request stops writing when the store is unavailable, and reports the error for every item', async () => {
    const { bulk, store } = await startService('10.0.0.0/16');
    const requests = Array.from({ length: 1200 }, (_, i) => requestOf(`vm-${i}`));
    let failed = 0;
    const codes: string[] = [];
    const answered = (async () => {
      for await (const outcomes of bulk.allocate(SCOPE, requests)) {
        for (const outcome of outcomes) codes.push('error' in outcome ? outcome.error.code : 'given');
      }
    })();
    while (codes.length < requests.length) {
      await settled();
      for (const commit of [...store.commits]) {
        failed++;
        commit.fail(new PoolError('store_unavailable', 'away'));
      }
    }
    await answered;
    assert.deepEqual([codes.length, new Set(codes)], [1200, new Set(['store_unavailable'])]);
    // The commit of the first slice, and then each of its requests alone.
    assert.equal(failed, 501);
  });

  it('a bulk allocation request processes only 50 allocations at a time if the store commits each allocation separately', async () => {
    const { bulk, store, durable } = await startService('10.0.0.0/16', { atOnce: 250 });
    const requests = Array.from({ length: 600 }, (_, i) => requestOf(`vm-${i}`));
    const first = bulk.allocate(SCOPE, requests).next();
    await settled();
    assert.equal(store.commits.length, 50);
    assert.equal((await durable(first)).value.length, 50);
  });

  it('a bulk allocation request is not starved by other requests that keep arriving for the same VMs', async () => {
    const { allocate, bulk, hold, store } = await startService();
    for (const vm of ['a', 'b']) await hold(vm);
    // While one change of an owner is in flight, the next one waits, so both owners are always busy.
    const busy = ['a', 'b'].flatMap((vm) => [allocate(vm, 'h-0'), allocate(vm, 'h-1')]);
    const answered = (async () => {
      for await (const outcomes of bulk.allocate(
        SCOPE,
        ['a', 'b', 'new'].map((vm) => requestOf(vm)),
      )) {
        return outcomes.length;
      }
      return 0;
    })();
    const isAllocated = () =>
      store.commits.some(({ events }) => events.some((event) => 'vm_id' in event && event.vm_id === 'new'));
    for (let turn = 2; turn < 40 && !isAllocated(); turn++) {
      await settled();
      for (const vm of ['a', 'b']) busy.push(allocate(vm, `h-${turn}`));
      if (!isAllocated()) store.commits[0]?.succeed();
      await settled();
    }
    assert.ok(isAllocated());
    const all = Promise.all([answered, ...busy]);
    for (let left = 1000; store.commits.length > 0 && left > 0; left--) {
      store.commits[0]?.succeed();
      await settled();
    }
    assert.equal((await all)[0], 3);
  });
});
