import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { TopK } from '../../../src/base/collections/top-k.ts';

describe('FirstFew', () => {
  it('TopK returns the same items as the first K of a stable sort', async () => {
    const anyCount = fc.constantFrom(1, 2, 7, Infinity);
    await fc.assert(
      fc.property(fc.array(fc.nat(9), { size: 'medium' }), anyCount, (keys, count) => {
        const values = keys.map((key, index) => ({ key, index }));
        const first = new TopK(count, (a: number, b: number) => a - b);
        for (const value of values) first.add(value.key, value);
        assert.deepEqual(first.sorted(), values.sort((a, b) => a.key - b.key).slice(0, count));
      }),
    );
  });

  it('TopK selects the 10 smallest of 5,000 values with fewer than 6,000 comparisons', (t) => {
    const compare = t.mock.fn((a: number, b: number) => a - b);
    const first = new TopK(10, compare);
    for (let n = 0; n < 5000; n++) first.add((n * 7919) % 5003, n);
    assert.ok(compare.mock.callCount() < 6000, `${compare.mock.callCount()} comparisons`);
  });
});
