import assert from 'node:assert/strict';
import { it } from 'node:test';
import { sortStepwise } from '../../../src/base/collections/stepwise-sort.ts';
import { Random, SEED } from '../../faults/random.ts';

it(`the incremental sort gives the same order as Array's sort, with fewer than 1,000 comparisons per step, seed ${SEED}`, () => {
  const random = new Random(SEED);
  for (const length of [0, 1, 64, 65, 1000, 4097]) {
    const entries = Array.from({ length }, (_, index) => ({ index, value: random.below(100) }));
    let comparisons = 0;
    const steps = sortStepwise(entries, (a, b) => (comparisons++, a.value - b.value));
    let step = steps.next();
    for (; !step.done; step = steps.next()) {
      assert.ok(comparisons < 1000, `${comparisons} comparisons`);
      comparisons = 0;
    }
    assert.deepEqual(
      step.value,
      entries.toSorted((a, b) => a.value - b.value),
    );
  }
});
