import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { describe, it } from 'node:test';
import { PoolError } from '../../../src/base/errors.ts';
import type { Wait } from '../../../src/core/allocations/wait-queue.ts';
import { createTestApp } from '../../support/app.ts';
import { rejects, requestOf } from '../../support/service.ts';

const full = () => Promise.reject(new PoolError('pool_exhausted', 'full'));

async function start() {
  const { waitQueue, feed } = await createTestApp();
  const { signal } = new AbortController();
  const beginnings = new EventEmitter();
  let count = 0;
  const wait: Wait = { signal, isGone: () => false, begins: () => beginnings.emit(String(++count)) };
  const request = <T>(actor: string, allocate: () => Promise<T>, more: Partial<Wait> = {}) =>
    waitQueue.allocate(
      { actor, requestId: 'r-1', role: 'admin' },
      [requestOf('a')],
      undefined,
      { ...wait, ...more },
      allocate,
    );
  /** Resolves when as many have begun to wait. */
  const begun = async (many: number) => {
    if (count < many) await once(beginnings, String(many));
  };
  return { request, begun, end: () => feed.close() };
}

describe('waiting.allocate', () => {
  it("when the queue for free addresses is full, a new client's request evicts a request of a client with many queued requests", async () => {
    const { request, begun, end } = await start();
    const refused: string[] = [];
    const come = (actor: string) => request(actor, full).catch(() => refused.push(actor));
    const all = ['a', 'b'].flatMap((actor) => Array.from({ length: 500 }, () => come(actor)));
    await begun(1000);
    all.push(come('c'));
    await Promise.race(all);
    assert.notEqual(refused[0], 'c');
    await begun(1001);
    await come('b');
    assert.equal(refused.length, 2, 'b has its share already');
    end();
    await Promise.all(all);
    assert.equal(refused.filter((actor) => actor === 'c').length, 1);
  });

  it('a client that disconnects while it is queued for a free address is not allocated one', async () => {
    const { request, begun, end } = await start();
    const earlier = request('a', full);
    await begun(1);
    let isAllocated = false;
    const allocate = () => Promise.resolve((isAllocated = true));
    await rejects(request('b', allocate, { isGone: () => true }), 'invalid_request');
    assert.equal(isAllocated, false);
    end();
    await rejects(earlier, 'pool_exhausted');
  });
});
