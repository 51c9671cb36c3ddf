import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseRelativeTime, parseTime } from '../../src/api/values/time.ts';

const NOON = Date.UTC(2026, 0, 31, 12);

describe('parseTime', () => {
  const times: readonly (readonly [text: string, at: number])[] = [
    ['2026-01-31T12:00:00Z', NOON],
    ['2026-01-31t12:00z', NOON],
    ['2026-01-31 12:00:00Z', NOON],
    ['2026-01-31T12:00:00.5Z', NOON + 500],
    ['2026-01-31T12:00:00.123999999Z', NOON + 123],
    ['2026-01-31T13:30:00+01:30', NOON],
    ['2026-02-01T01:00:00+13:00', NOON],
    ['2026-01-31T02:00:00-10:00', NOON],
    ['2026-01-31T12:00:00-00:00', NOON],
    ['2026-01-31', Date.UTC(2026, 0, 31)],
    ['2028-02-29', Date.UTC(2028, 1, 29)],
    ['9999-12-31T23:59:59.999Z', 253_402_300_799_999],
  ];
  for (const [text, at] of times) {
    it(`the timestamp ${text} is parsed to the correct instant`, () => assert.equal(parseTime(text), at));
  }

  const problems: readonly (readonly [text: string, message: RegExp])[] = [
    ['2026-02-30', /2026-02-30 does not exist/],
    ['2026-02-30T12:00:00Z', /2026-02-30 does not exist/],
    ['2027-02-29T12:00:00Z', /2027-02-29 does not exist/],
    ['2026-13-01', /2026-13-01 does not exist/],
    ['2026-01-31T24:00:00Z', /00:00 of the next day/],
    ['2026-01-31T12:60:00Z', /00 to 59/],
    ['2026-01-31T12:00:00', /offset is missing; add Z/],
    ['2026-01-31 12:00', /offset is missing; add Z/],
    ['2026-01-31T12:00:00+24:00', /\+24:00 is not a valid offset/],
    ['2026-01-31T12:00:00 01:00', /%2B/],
    ['9999-12-31T23:59:59-01:00', /year 9999/],
    ['01/02/2027', /RFC 3339/],
    ['12', /RFC 3339/],
    ['', /RFC 3339/],
    ['2026-01-31T12:00:00Z\n', /RFC 3339/],
    ['+2026-01-31', /RFC 3339/],
    ['31 Jan 2026', /RFC 3339/],
  ];
  for (const [text, message] of problems) {
    it(`the timestamp parser refuses ${JSON.stringify(text)}, and explains what is wrong`, () => {
      const problem = parseTime(text);
      assert.ok(typeof problem === 'object');
      assert.match(problem.message, message);
    });
  }
});

describe('parseRelativeTime', () => {
  const HOUR = 3_600_000;
  const times: readonly (readonly [text: string, past: number, future: number])[] = [
    ['12h', -12, 12],
    ['3600s', -1, 1],
    ['1h30m', -1.5, 1.5],
    ['1.5h', -1.5, 1.5],
    ['2 days ago', -48, -48],
    ['2w', -336, 336],
    ['-1d', -24, -24],
    ['1d ago', -24, -24],
    ['+1d', 24, 24],
    ['now', 0, 0],
    ['today', -12, -12],
    ['yesterday', -36, -36],
    ['tomorrow', 12, 12],
    ['2026-01-31T13:00:00Z', 1, 1],
  ];
  for (const [text, past, future] of times) {
    it(`the relative time "${text}" is parsed correctly, whether a past or a future time is expected`, () => {
      const found = [parseRelativeTime(text, NOON, 'past'), parseRelativeTime(text, NOON, 'future')];
      assert.deepEqual(found, [NOON + past * HOUR, NOON + future * HOUR]);
    });
  }

  it('the parser of relative times such as "12h" refuses a missing unit, an unknown unit, and a time that is out of range', () => {
    const problemOf = (text: string) => JSON.stringify(parseRelativeTime(text, NOON, 'past'));
    for (const text of ['12', '2026', '1M', '1y', ' 1d', '1h30', 'h', '+1d ago', '']) {
      assert.match(problemOf(text), /such as 12h/);
    }
    for (const text of ['9999999999w', '+9999999999w']) assert.match(problemOf(text), /1970 to 9999/);
    assert.match(problemOf('2026-02-30'), /does not exist/);
  });
});
