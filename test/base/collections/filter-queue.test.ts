import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import FlatQueue from 'flatqueue';
import { filterQueue } from '../../../src/base/collections/filter-queue.ts';

describe('filterQueue', () => {
  it('filterQueue returns a priority queue that keeps exactly the items that pass the predicate, still in priority order', async () => {
    const priorities = fc.array(fc.integer({ min: 0, max: 30 }), { maxLength: 100, size: 'max' });
    await fc.assert(
      fc.property(priorities, fc.nat(100), fc.integer({ min: 1, max: 4 }), (all, removed, every) => {
        const queue = new FlatQueue<number>();
        for (const [item, priority] of all.entries()) queue.push(item, priority);
        const rest = new Set(all.keys());
        for (let n = 0; n < Math.min(removed, all.length); n++) rest.delete(queue.pop() ?? -1);
        const keep = (item: number, priority: number) => item % every === 0 && priority % 7 !== 0;
        const filtered = filterQueue(queue, keep);
        const found: number[] = [];
        while (filtered.length > 0) found.push(filtered.pop() ?? -1);
        const expected = [...rest].filter((item) => keep(item, all[item] ?? -1));
        assert.deepEqual(new Set(found), new Set(expected));
        assert.deepEqual(
          found.map((item) => all[item]),
          expected.map((item) => all[item] ?? 0).sort((a, b) => a - b),
        );
      }),
    );
  });
});
