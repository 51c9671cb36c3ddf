import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { formatDay, formatDayOfYear, timeFormat } from '../../src/web/dates.ts';

describe('a date', () => {
  it('the console formats each day of a leap year exactly like toLocaleDateString in English', () => {
    for (let index = 1; index <= 366; index++) {
      const date = new Date(Date.UTC(2028, 0, index));
      const day = date.toISOString().slice(0, 10);
      const inEnglish = (options: Intl.DateTimeFormatOptions) =>
        date.toLocaleDateString('en', { ...options, timeZone: 'UTC' });
      assert.equal(formatDay(day), inEnglish({ dateStyle: 'medium' }));
      assert.equal(formatDayOfYear(day), inEnglish({ day: 'numeric', month: 'short' }));
    }
  });

  it('the console formats a weekday and time exactly like Intl.DateTimeFormat', () => {
    const options = { weekday: 'short', hour: '2-digit', minute: '2-digit' } as const;
    const format = timeFormat(options);
    for (const date of [new Date(0), new Date('2028-07-01T13:45:00Z')]) {
      assert.equal(format(date), new Intl.DateTimeFormat([], options).format(date));
    }
  });
});
