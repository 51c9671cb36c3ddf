import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { skewOf } from '../../../../src/features/cluster/log/skew.ts';

const DAY = 86_400_000;
const NOON = Date.parse('2026-07-01T12:00:00Z');

describe('skewOf', () => {
  it("a node detects no clock skew if the other nodes' reported times are within 14 seconds of its own", () => {
    assert.equal(skewOf(NOON, [NOON - 5_000, NOON + 14_000, NOON - 14_000]), 0);
  });

  it('a node corrects its time only if its own clock disagrees with the majority of nodes', () => {
    assert.equal(skewOf(NOON + DAY, [NOON, NOON]), -DAY);
    assert.equal(skewOf(NOON - DAY, [NOON, NOON]), DAY);
    assert.equal(skewOf(NOON, [NOON, NOON + DAY]), 0);
    assert.equal(skewOf(NOON, [NOON, NOON + DAY, NOON - DAY, NOON + 100]), 0);
  });

  it('a node trusts its own clock when there are too few nodes to tell whose is wrong', () => {
    assert.equal(skewOf(NOON, []), 0);
    assert.equal(skewOf(NOON, [NOON + DAY]), 0);
    assert.equal(skewOf(NOON, [NOON, NOON + DAY, NOON + DAY]), 0);
  });
});
