import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { Unreachable } from '../../src/client/errors.ts';
import { Load } from '../../src/web/load.ts';

/** Of the fake clock, in milliseconds. A load that is due now begins with the next step. */
const STEP_MS = 100;

function start(t: TestContext, read: () => Promise<unknown> = () => Promise.resolve()) {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  let now = 0;
  t.mock.method(performance, 'now', () => now);
  /** When each request was sent. */
  const times: number[] = [];
  const shown: unknown[] = [];
  const load = new Load(
    () => {
      times.push(now);
      return read();
    },
    (loaded) => shown.push(loaded),
  );
  const pass = async (ms: number) => {
    for (const end = now + ms; now < end;) {
      await turn();
      now += STEP_MS;
      t.mock.timers.tick(STEP_MS);
    }
  };
  /** Two messages a second, as the service sends them. */
  const change = async (count: number, ms: number) => {
    for (let at = 0; at < ms; at += 500) {
      load.changed(count);
      await pass(500);
    }
  };
  return { load, times, shown, pass, change };
}

describe('a load', () => {
  it('a console page refreshes at once after one change, less often while changes go on, and once more when they stop', async (t) => {
    const { times, pass, change } = start(t);
    await change(1, 26_000);
    await pass(4000);
    await change(1, 500);
    assert.deepEqual(times, [100, 1000, 2000, 4000, 8000, 16_000, 24_000, 26_700, 30_100]);
  });

  it('a console page that is suddenly notified of hundreds of changes per second waits 8 seconds before its first refresh', async (t) => {
    const { times, pass, change } = start(t);
    await change(401, 10_000);
    await pass(10_000);
    assert.deepEqual(times, [8000, 10_700]);
  });

  it('a console page refreshes every 20 s when there are thousands of changes a second', async (t) => {
    const { times, pass, change } = start(t);
    await change(5000, 25_000);
    await pass(10_000);
    assert.deepEqual(times, [20_000, 25_700]);
  });

  it("a console page refreshes promptly after the user's own change, even while a flood of other changes is slowing its refreshes", async (t) => {
    const { load, times, pass, change } = start(t);
    await change(1000, 1000);
    load.hurry();
    await pass(200);
    load.hurry();
    await change(1000, 2000);
    assert.deepEqual(times, [1000, 1300]);
  });

  it("a console page's data loader sends one request at a time, and discards a response that arrives after the loader is stopped", async (t) => {
    const { load, times, shown, pass } = start(t, () => new Promise((resolve) => setTimeout(resolve, 200, 'slow')));
    load.run();
    load.run();
    await pass(1300);
    load.stop();
    await pass(1000);
    assert.deepEqual([times, shown], [[0, 1200], [{ value: 'slow' }]]);
  });

  it('a console page retries a refresh if the server is unreachable, but not if it responds with an error', async (t) => {
    const errors = [new Unreachable('server', 'it is down'), new Error('refused')];
    const { load, times, pass } = start(t, () => Promise.reject(errors.shift() ?? assert.fail()));
    load.run();
    await pass(10_000);
    assert.deepEqual(times, [0, 2000]);
  });
});
