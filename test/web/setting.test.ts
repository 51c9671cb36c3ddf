import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { POOL_SETTINGS } from '../../src/web/settings/network-settings.ts';
import { parseDuration } from '../../src/base/duration.ts';
import { fieldProblemOf } from '../../src/web/settings/setting.ts';

describe('a duration', () => {
  it('a duration with a unit means the same in every field', () => {
    const durations = {
      '24h': 86_400,
      ' 7 Days ': 604_800,
      '90m': 5400,
      '1.1h': 3960,
      '.5 d': 43_200,
      '0.1s': 1,
      '2w': 1_209_600,
      '1h30m': 5400,
      '1 hour 30 min': 5400,
    };
    for (const [text, seconds] of Object.entries(durations)) {
      assert.deepEqual([parseDuration(text), parseDuration(text, 3600)], [seconds, seconds], text);
    }
  });

  it('a bare number has the unit of its field', () => {
    assert.equal(parseDuration('90'), 90);
    assert.equal(parseDuration('0.5', 3600), 1800);
  });

  it('a text that is not a duration is never read as one', () => {
    for (const text of [
      '',
      'h',
      '.',
      '-1',
      '1,5',
      '1e3',
      '1.2.3',
      'Infinity',
      '1 month',
      '1M',
      '1h30',
      'x1h',
      '1h,',
      '5ms',
    ]) {
      assert.equal(parseDuration(text), undefined, text);
    }
  });
});

describe('a number in a form', () => {
  const quota = { name: 'max_addresses', label: 'Quota', kind: 'number' } as const;

  it('a whole number is refused if it has anything but digits', () => {
    for (const text of ['', '0', ' 500 ']) assert.equal(fieldProblemOf(quota, text), undefined, text);
    for (const text of ['ten', '1.000', '1,000', '-1', '1e3', '0x10', 'Infinity']) {
      assert.match(fieldProblemOf(quota, text) ?? '', /whole number/, text);
    }
  });

  it("a pool's share may have a fraction", () => {
    const share = POOL_SETTINGS.find(({ name }) => name === 'share');
    assert.ok(share);
    assert.equal(fieldProblemOf(share, '12.5'), undefined);
    assert.match(fieldProblemOf(share, '12,5') ?? '', /such as 12\.5/);
  });
});
