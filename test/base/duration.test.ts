import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { formatDuration, formatRoughDuration, parseDuration } from '../../src/base/duration.ts';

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

describe('a formatted duration', () => {
  it('a duration for a form is exact, and is read back unchanged', () => {
    const durations = { '0': 0, '61 seconds': 61, '90 minutes': 5400, '1 hour': 3600, '14 days': 1_209_600 };
    for (const [text, seconds] of Object.entries(durations)) {
      assert.deepEqual([formatDuration(seconds), parseDuration(text)], [text, seconds]);
    }
  });

  it('a rough duration is rounded down, and has the largest unit that fits twice', () => {
    const durations = { '119 s': 119, '2 min': 120, '119 min': 7199, '47 h': 172_799, '800 days': 69_120_000 };
    for (const [text, seconds] of Object.entries(durations)) assert.equal(formatRoughDuration(seconds), text);
  });
});
