import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Scheduler, TimeSlicer } from '../src/time-slicer.ts';

const ITEMS = Array.from({ length: 5000 }, (_, n) => ({ n, key: (n * 7919) % 100 }));

describe('TimeSlicer', () => {
  it('filters and sorts in several turns, with the results of the array methods', async (t) => {
    const turns = t.mock.method(Scheduler.prototype, 'next');
    const [isEven, byKey] = [({ n }) => n % 2 === 0, (a, b) => a.key - b.key];
    assert.deepEqual(await new TimeSlicer().filter(ITEMS, isEven), ITEMS.filter(isEven));
    assert.equal(turns.mock.callCount(), 5);
    assert.deepEqual(await new TimeSlicer().sort(ITEMS, byKey), ITEMS.toSorted(byKey));
    assert.ok(turns.mock.callCount() > 15);
  });

  it('stops at the next pause when the client has disconnected', async () => {
    let visited = 0;
    const visits = new TimeSlicer(new Scheduler(), () => true).each(ITEMS, () => visited++);
    await assert.rejects(visits, { code: 'invalid_request' });
    assert.equal(visited, 1000);
  });
});
