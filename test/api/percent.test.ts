import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { roundPercent } from '../../src/api/wording/percent.ts';

describe('roundPercent', () => {
  it('roundPercent rounds to one decimal', () => {
    assert.deepEqual([0, 0.06, 37.5, 89.96, 100].map(roundPercent), ['0.0', '0.1', '37.5', '90.0', '100.0']);
  });

  it('roundPercent never rounds to 0 or to 100 percent', () => {
    assert.deepEqual([1e-17, 0.04, 99.96].map(roundPercent), ['<0.1', '<0.1', '>99.9']);
  });
});
