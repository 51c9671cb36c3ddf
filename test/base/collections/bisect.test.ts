import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { bisect } from '../../../src/base/collections/bisect.ts';

describe('bisect', () => {
  it('bisect finds the first entry that satisfies the predicate, or the end of the list', () => {
    for (let length = 0; length < 10; length++) {
      const list = Array.from({ length }, (_, index) => index);
      for (let first = 0; first <= length; first++) {
        assert.equal(
          bisect(list, (entry) => entry >= first),
          first,
        );
      }
    }
  });
});
