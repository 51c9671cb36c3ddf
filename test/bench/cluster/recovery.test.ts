import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { longestGap, ratesOf } from './recovery.ts';

describe('bench.longestGap', () => {
  const table: readonly [string, number[], number][] = [
    ['is the whole period if nothing was acknowledged', [], 100],
    ['may lie between two acknowledgements', [120, 130, 170, 190], 40],
    ['may be the time until the first acknowledgement', [160, 180], 60],
    ['may be the time since the last acknowledgement', [120, 140], 60],
    ['ignores acknowledgements before the period', [50, 90], 100],
    ['ignores acknowledgements after the period', [210, 250], 100],
    ['never spans an acknowledgement', [90, 110, 120, 180, 210], 60],
    ['is half the period with one acknowledgement in the middle', [150], 50],
    ['allows for acknowledgements at both ends of the period', [100, 140, 200], 60],
  ];
  for (const [what, acknowledged, expected] of table) {
    it(`the longest pause between acknowledged requests in a benchmark period ${what}`, () =>
      assert.equal(longestGap(acknowledged, 100, 200), expected));
  }
});

describe('bench.ratesOf', () => {
  it('the cluster benchmark computes a rate per second from the number of acknowledged requests in each quarter of a second', () => {
    assert.deepEqual(ratesOf([1000, 1249, 1250, 1700, 1999, 2000], 1000, 2000), [8, 4, 4, 4]);
  });

  it("the benchmark's throughput graph ignores responses outside the measured period, and drops a partial interval at the end", () => {
    assert.deepEqual(ratesOf([999, 1000, 1500, 1600], 1000, 1600), [4, 0]);
  });
});
