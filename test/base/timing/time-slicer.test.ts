import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { deferSlices, Lane, nextSlice, nextUrgentSlice, TimeSlicer } from '../../../src/base/timing/time-slicer.ts';
import { untilLoopIdle } from '../../support/until.ts';

const ITEMS = Array.from({ length: 5000 }, (_, n) => ({ n, key: (n * 7919) % 100 }));

describe('TimeSlicer', () => {
  it('the non-blocking filter and sort helpers yield to the event loop, and return the same results as the built-in array methods', async (t) => {
    const turns = t.mock.method(TimeSlicer.prototype, 'pause');
    const isEven = ({ n }) => n % 2 === 0;
    const byKey = (a, b) => a.key - b.key;
    assert.deepEqual(await new TimeSlicer().filter(ITEMS, isEven), ITEMS.filter(isEven));
    assert.equal(turns.mock.callCount(), 5);
    assert.deepEqual(await new TimeSlicer().sort(ITEMS, byKey), ITEMS.toSorted(byKey));
    assert.ok(turns.mock.callCount() > 15);
  });

  it('concurrent long-running jobs take turns, so that only one batch of work runs in each iteration of the event loop', async () => {
    let visited = 0;
    let mostInOneTurn = 0;
    let isDone = false;
    const jobs = [1, 2, 3].map(() => new TimeSlicer().each(ITEMS, () => visited++));
    void Promise.all(jobs).then(() => (isDone = true));
    while (!isDone) {
      visited = 0;
      await new Promise(setImmediate);
      mostInOneTurn = Math.max(mostInOneTurn, visited);
    }
    assert.equal(mostInOneTurn, 1000);
  });

  it('the scheduler for long-running work runs an urgent task while ordinary tasks are being postponed', async () => {
    const log = [];
    const slices = [nextSlice().then(() => log.push('usual')), nextUrgentSlice().then(() => log.push('urgent'))];
    for (let turns = 0; turns < 5; turns++) {
      deferSlices();
      await new Promise(setImmediate);
    }
    assert.deepEqual(log, ['urgent']);
    await Promise.all(slices);
  });

  it("a request's long-running loop stops the next time it yields to the event loop if the client has disconnected", async () => {
    let visited = 0;
    const visits = new TimeSlicer(() => true).each(ITEMS, () => visited++);
    await assert.rejects(visits, { code: 'invalid_request' });
    assert.equal(visited, 1000);
  });
});

describe('Lane', () => {
  it('the job queue Lane runs jobs in the order of their addition, also after a job fails and after the queue was empty', async () => {
    const lane = new Lane();
    const log = [];
    const add = (name, more) => {
      const job = function* () {
        yield 10_000;
        more?.();
        log.push(name);
      };
      lane.add(job(), () => log.push(`${name} failed`));
    };
    add('a', () => add('c'));
    add('b', assert.fail);
    await untilLoopIdle();
    await new Promise((resolve) => add('d', resolve));
    assert.deepEqual(log, ['a', 'b failed', 'c', 'd']);
  });
});
