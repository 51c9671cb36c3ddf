import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { inflect, plural } from '../../src/base/plural.ts';

describe('plural', () => {
  it('plural() writes "1 row" for a count of one, and "rows" for any other count', () => {
    assert.deepEqual(
      [0, 1, 2, 1000].map((count) => plural(count, 'row')),
      ['0 rows', '1 row', '2 rows', '1000 rows'],
    );
  });

  it('plural() uses the irregular plural that it is given, and prints a bigint count exactly', () => {
    assert.deepEqual(
      [1n, 2n ** 64n].map((count) => plural(count, 'address', 'addresses')),
      ['1 address', '18446744073709551616 addresses'],
    );
  });
});

describe('inflect', () => {
  it('inflect() returns the singular or plural of a word for a count, without printing the count', () => {
    assert.deepEqual([inflect(1, 'is', 'are'), inflect(0, 'is', 'are'), inflect(2, 'tag')], ['is', 'are', 'tags']);
  });
});
