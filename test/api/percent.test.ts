import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { roundPercent } from '../../src/api/wording/percent.ts';

describe('roundPercent', () => {
  it('percentages are rounded to one decimal place', () => {
    assert.deepEqual([0, 0.06, 37.5, 89.96, 100].map(roundPercent), ['0.0', '0.1', '37.5', '90.0', '100.0']);
  });

  it('a percentage just above 0 or just below 100 is never rounded to 0 or 100', () => {
    assert.deepEqual([1e-17, 0.04, 99.96].map(roundPercent), ['<0.1', '<0.1', '>99.9']);
  });
});
