import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { backoffMs, retry, sleep, within } from '../../../src/base/timing/retry.ts';

describe('retry', () => {
  it('the retry() helper repeats a failing call until the call succeeds', async () => {
    let calls = 0;
    const call = () => (++calls < 3 ? Promise.reject(new Error('not yet')) : Promise.resolve('done'));
    assert.equal(await retry(call, () => 0), 'done');
    assert.equal(calls, 3);
  });

  it('the retry() helper throws the error of the final attempt when its retry policy allows no more attempts', async () => {
    let calls = 0;
    const call = () => Promise.reject(new Error(`attempt ${++calls}`));
    await assert.rejects(
      retry(call, (_error, attempt) => (attempt < 2 ? 0 : undefined)),
      { message: 'attempt 2' },
    );
  });
});

describe('sleep', () => {
  it('the sleep() helper returns early when its AbortSignal is aborted', async (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const abort = new AbortController();
    const sleeping = sleep(1000, abort.signal).then(() => 'ended');
    const state = () => Promise.race([sleeping, new Promise((resolve) => setImmediate(resolve, 'sleeping'))]);
    assert.equal(await state(), 'sleeping');
    abort.abort();
    assert.equal(await state(), 'ended');
  });
});

describe('backoffMs', () => {
  it('the backoff delay doubles up to the maximum', () => {
    assert.deepEqual(
      [1, 2, 3, 4, 5000].map((attempt) => backoffMs(attempt, 100, 500)),
      [100, 200, 400, 500, 500],
    );
  });
});

describe('within', () => {
  it('the timeout wrapper within() returns the result of work that ends in time', async () => {
    const work = () => Promise.resolve('done');
    assert.equal(await within(60_000, work, () => 'late'), 'done');
  });

  it('the timeout wrapper within() stops waiting for work that takes too long, and signals the work to abort', async () => {
    let isLate = () => false;
    const work = (given: () => boolean) => new Promise(() => (isLate = given));
    assert.equal(await within(0, work, () => 'late'), 'late');
    assert.equal(isLate(), true);
    await assert.rejects(
      within(0, work, () => assert.fail('too late')),
      { message: 'too late' },
    );
  });
});
