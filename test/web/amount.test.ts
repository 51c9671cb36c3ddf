import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { amount } from '../../src/web/amount.ts';

describe('an amount', () => {
  it('the console formats numbers like toLocaleString in English, in compact notation from one million up', () => {
    for (const number of [0, 7, 0.125, 12.3456, 999, 1000, 1234.5, -1234, 65_536, 999_999]) {
      assert.equal(amount(number), number.toLocaleString('en'));
    }
    for (const number of [1e6, 1_049_999, 1_050_000, 2 ** 24, 999_949_999, 999_950_000, 2 ** 32, 2 ** 48]) {
      assert.equal(amount(number), number.toLocaleString('en', { notation: 'compact', maximumFractionDigits: 1 }));
    }
  });

  it('the console shows a very large amount as a number of prefixes, such as 256 × /64', () => {
    assert.equal(amount('18446744073709551616'), '1 × /64');
    assert.equal(amount(2 ** 72), '256 × /64');
    assert.equal(amount(3 * 2 ** 80), '3 × /48');
  });
});
