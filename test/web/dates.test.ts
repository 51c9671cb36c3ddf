import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { formatDay, formatDayOfYear, timeFormat, typedTimeOf } from '../../src/web/dates.ts';

describe('a date', () => {
  it("a typed day is the user's whole day, and a typed time is local unless it has a zone", (t) => {
    const { TZ } = process.env;
    process.env.TZ = 'America/Los_Angeles';
    t.after(() => (TZ === undefined ? delete process.env.TZ : (process.env.TZ = TZ)));

    assert.equal(typedTimeOf('2027-01-04', 'start'), '2027-01-04T08:00:00.000Z');
    assert.equal(typedTimeOf('2027-01-04', 'end'), '2027-01-05T07:59:59.999Z');
    assert.equal(typedTimeOf('2027-07-04 12:00', 'end'), '2027-07-04T19:00:00.000Z');
    for (const text of ['2027-01-04T12:00:00Z', '2027-02-31', '2027-13-01', '2027-01-04 25:00', 'soon', '']) {
      assert.equal(typedTimeOf(text, 'end'), text);
    }
  });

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
