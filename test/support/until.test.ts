import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { concernsAddress } from '../runner/findings.ts';
import { EVERY_TURN, eventually, until, untilLoopIdle } from './until.ts';

const ONCE = { limitMs: 0 };

describe('until', () => {
  it('the polling test helper until() returns the first truthy result of its condition', async () => {
    const results = [undefined, null, 0, '', Promise.resolve(false), Promise.resolve('first'), 'second'];
    assert.equal(await until(() => results.shift(), EVERY_TURN), 'first');
  });

  it('the polling test helper until() fails without retrying if its condition throws', async (t) => {
    const condition = t.mock.fn(() => Promise.reject(new RangeError()));
    await assert.rejects(until(condition), RangeError);
    assert.equal(condition.mock.callCount(), 1);
  });

  it("when the test helper until() times out, its error says what it waited for, and gives the last result or the caller's details", async () => {
    const queue: string[] = [];
    const count = () => queue.length;
    await assert.rejects(until(count, ONCE), /queue\.length\nLast result: 0/);
    await assert.rejects(until('a job arrives', count, { ...ONCE, details: () => 'a log' }), /a job arrives\na log/);
  });

  it('the polling test helper until() can check its condition in every turn of the event loop', async () => {
    let step = 0;
    const work = Promise.resolve().then(async () => {
      while (++step < 4) await new Promise(setImmediate);
    });
    const seen: number[] = [];
    await until(() => seen.push(step) === 5, EVERY_TURN);
    await work;
    assert.deepEqual(seen, [0, 1, 2, 3, 4]);
  });

  it('the polling test helper until() still polls and times out while timers and clocks are mocked', async (t) => {
    t.mock.timers.enable({ apis: ['setTimeout', 'setImmediate', 'Date'] });
    t.mock.method(performance, 'now', () => 0);
    const never = () => false;
    for (const everyMs of [0, 1]) {
      let attempts = 0;
      await until(() => ++attempts === 2, { everyMs });
      await assert.rejects(until(never, { everyMs, limitMs: 5 }), /Timed out after 5 ms/);
    }
  });
});

describe('eventually', () => {
  it('the test helper eventually() retries a function until it does not throw, and returns even a falsy result', async () => {
    const attempts = [() => assert.fail(), () => Promise.reject(new Error()), () => 0, () => 1];
    assert.equal(await eventually(() => attempts.shift()!(), EVERY_TURN), 0);
  });

  it("when the test helper eventually() times out, its error shows the retried code, the last error, and the caller's details", async () => {
    const cause = new Error('refused');
    const failure = eventually(() => Promise.reject(cause), { ...ONCE, details: () => 'a log' });
    await assert.rejects(failure, { cause, message: /Promise\.reject.*\nLast error: Error: refused\na log/ });
  });

  it('when the test helper eventually() times out, the test runner can still tell that the failed assertion compared IP addresses', async () => {
    const failure = eventually(() => assert.equal('10.0.0.2', '10.0.0.3'), ONCE);
    await assert.rejects(failure, (error) => concernsAddress('', error));
  });
});

describe('untilLoopIdle', () => {
  it('the test helper untilLoopIdle() waits for background work that takes many turns of the event loop', async () => {
    let turns = 0;
    void Promise.resolve().then(async () => {
      for (; turns < 500; turns++) await new Promise(setImmediate);
    });
    await untilLoopIdle();
    assert.equal(turns, 500);
  });
});
