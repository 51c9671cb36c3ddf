import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { formatPosition, parsePosition } from '../../../src/core/store/position.ts';

describe('store.position', () => {
  it('positions in the event log are formatted so that sorting them as text gives their numeric order', () => {
    const numbers = [0, 1, 9, 10, 99, 100, 12_345, 2 ** 32, 10 ** 15 - 1, 10 ** 15, Number.MAX_SAFE_INTEGER];
    const positions = numbers.map(formatPosition);
    assert.deepEqual(positions, [...positions].sort());
    assert.deepEqual(positions.map(parsePosition), numbers);
  });

  it('the parser for event log positions refuses malformed text', () => {
    for (const text of ['', '1', '-000000000000001', '00000000000000001', '000000000000000x', '9'.repeat(16)]) {
      assert.equal(parsePosition(text), undefined, text);
    }
  });
});
