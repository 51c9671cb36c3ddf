import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseDurationField } from '../../src/web/settings/setting.ts';

describe('a duration in a form', () => {
  it('a duration with a unit means the same in every field', () => {
    const durations = { '24h': 86_400, ' 7 Days ': 604_800, '90m': 5400, '1.1h': 3960, '.5 d': 43_200, '0.1s': 1 };
    for (const [text, seconds] of Object.entries(durations)) {
      assert.deepEqual([parseDurationField(text), parseDurationField(text, 3600)], [seconds, seconds], text);
    }
  });

  it('a bare number has the unit of its field', () => {
    assert.equal(parseDurationField('90'), 90);
    assert.equal(parseDurationField('0.5', 3600), 1800);
  });

  it('a text that is not a duration is never read as one', () => {
    for (const text of ['', 'h', '.', '-1', '1,5', '1e3', '1.2.3', 'Infinity', '1 month', '1h30m', '5ms']) {
      assert.equal(parseDurationField(text), undefined, text);
    }
  });
});
