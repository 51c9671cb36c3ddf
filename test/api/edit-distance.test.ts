import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { editDistance, isWithinEdits } from '../../src/api/values/edit-distance.ts';

describe('isWithinEdits', () => {
  it('the check whether two words are within a given edit distance agrees with a full computation of the distance', async () => {
    const word = fc.string({ unit: fc.constantFrom('a', 'b', 'c'), maxLength: 6 });
    const agrees = (from: string, to: string) => {
      for (const limit of [0, 1, 2]) assert.equal(isWithinEdits(from, to, limit), editDistance(from, to) <= limit);
    };
    await fc.assert(fc.property(word, word, agrees), { numRuns: 2000 });
  });
});
