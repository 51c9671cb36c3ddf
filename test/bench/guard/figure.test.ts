import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ATTEMPTS, type Figure, isWithin, lowest, ratioOf } from './figure.ts';

type Attempt = readonly (readonly [cost: number, beside: number])[];

/** The result of some attempts, the last of which repeats, and their number. */
async function after(...attempts: readonly Attempt[]): Promise<{ figures: Figure[]; made: number }> {
  let made = 0;
  const figures = await lowest(() => {
    const attempt = attempts[Math.min(made++, attempts.length - 1)] ?? [];
    return attempt.map(([cost, beside], i) => ({ what: `figure ${i}`, cost, beside, limit: 2.5 }));
  });
  return { figures, made };
}

// The true costs are 1.6 and 1; a busy machine adds to either.
const VERDICTS: readonly [string, readonly Attempt[], number, boolean, number][] = [
  ['ends after one attempt that is within the limit', [[[1.6, 1]]], 1, true, 1.6],
  ['accepts a ratio that equals the limit', [[[2.5, 1]]], 1, true, 2.5],
  ['measures again after an attempt that exceeds the limit', [[[4, 1]], [[1.6, 1]]], 2, true, 1.6],
  ['can pass at its last attempt', [...Array<Attempt>(ATTEMPTS - 1).fill([[4, 1]]), [[1.6, 1]]], ATTEMPTS, true, 1.6],
  ['fails if every attempt exceeds the limit', [[[3.2, 1]]], ATTEMPTS, false, 3.2],
  ['keeps the lowest cost of all attempts', [[[3, 1]], [[9, 1]]], ATTEMPTS, false, 3],
  ['does not pass just because the baseline was slow in one attempt', [[[3.2, 1]], [[3.2, 2]]], ATTEMPTS, false, 3.2],
  ['fails if a cost is not a number', [[[Number.NaN, 1]]], ATTEMPTS, false, Number.NaN],
  ['fails if the cost and the baseline are zero', [[[0, 0]]], ATTEMPTS, false, Number.NaN],
];

describe('bench.guard', () => {
  for (const [what, attempts, made, within, ratio] of VERDICTS) {
    it(`the performance regression check, which limits the ratio of a cost to its baseline, ${what}`, async () => {
      const result = await after(...attempts);
      assert.equal(result.made, made);
      assert.deepEqual(result.figures.map(isWithin), [within]);
      assert.deepEqual(result.figures.map(ratioOf), [ratio]);
    });
  }

  it('the performance regression check measures again while any metric exceeds its limit, and gives each metric its own verdict', async () => {
    const disturbed = [
      [1.6, 1],
      [4, 1],
    ] as const;
    const { figures, made } = await after(disturbed, disturbed, [
      [9, 1],
      [1.6, 1],
    ]);
    assert.equal(made, 3);
    assert.deepEqual(figures.map(ratioOf), [1.6, 1.6]);
    const { figures: doubled } = await after([
      [1.6, 1],
      [3.2, 1],
    ]);
    assert.deepEqual(doubled.map(isWithin), [true, false]);
  });
});
