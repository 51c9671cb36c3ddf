import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { PoolError } from '../../../../src/base/errors.ts';
import type { Allocations } from '../../../../src/core/allocations/allocations.ts';
import { settled } from '../../../support/manual-store.ts';
import { rejects, requestOf, SCOPE, startService } from '../../../support/service.ts';

describe('a dry run', () => {
  it('a dry run of an allocation is refused if the quota is used up, as the real request is', async () => {
    const { dryAllocations, hold, store } = await startService('10.0.0.0/29', { max_addresses: 1 });
    const dry = dryAllocations as Allocations;
    await dry.allocate(SCOPE, requestOf('b'));
    await hold('a');
    await rejects(dry.allocate(SCOPE, requestOf('b')), 'quota_exceeded');
    assert.equal(store.commits.length, 0);
  });
});

describe('a shared store that was full', () => {
  it('an allocation on an unwritable store fails with "store_unavailable", even if an earlier request failed with "storage_full"', async () => {
    const { ask, commit, durable, pass, store } = await startService('10.0.0.0/29', { timeoutMs: 60_000 });
    const refused = rejects(ask('a'), 'storage_full');
    await settled();
    commit().fail(new PoolError('storage_full', 'full'));
    await refused;
    await durable(ask('a', { ttl: 1 }));
    pass(2000);
    store.writable = false;
    await rejects(durable(ask('a')), 'store_unavailable');
  });
});
