// Parses and formats times. This file does not import the schema library, so that the CLI starts quickly.
import { parseDuration } from '../../base/duration.ts';
import { DAY_MS, MINUTE_MS } from '../../base/time-units.ts';

/** RFC 3339 cannot represent this year or later ones. */
const YEAR_10000 = Date.UTC(10_000, 0);

const DATE = /^(\d{4})-(\d\d)-(\d\d)$/;
const TIME = /^(\d{4}-\d\d-\d\d)[T ](\d\d):(\d\d)(?::(\d\d)(?:\.(\d{1,9}))?)?(Z|[+-]\d\d:\d\d)?$/i;
/** Matches a time whose offset has lost its `+`, which a query string decodes as a space. */
const BLANK_OFFSET = /^\d{4}-\d\d-\d\d[T ][\d:.]+ \d\d:\d\d$/i;

/** A duration needs a unit here, because a bare number could be a year. It cannot begin with a space, which may be the `+` of a URL. */
const RELATIVE = /^(?:([\d.].*[a-z]) ago|([+-]?)([\d.].*[a-z]))$/i;
/** The offset of each word from today, in days. Like all dates, these are in UTC. */
const DAYS: ReadonlyMap<string, number> = new Map(Object.entries({ yesterday: -1, today: 0, tomorrow: 1 }));

const TIME_RULE = 'an RFC 3339 time such as 2026-01-31T12:00:00Z, or a date such as 2026-01-31';

/** Why a text is not a time, and what to write instead. */
export interface TimeProblem {
  /** Continues a sentence that begins with the name of the field: "it must be …". */
  readonly message: string;
}

/**
 * Reads a time of RFC 3339 with an offset (seconds may be missing, and a blank may replace the T), or a date, which means
 * 00:00 UTC.
 *
 * @returns milliseconds since 1970; smaller fractions of a second are cut off
 */
export function parseTime(text: string): number | TimeProblem {
  const date = DATE.exec(text);
  if (date) return dayOf(text) ?? noSuchDay(text);
  const [, day = '', hours, minutes, seconds = '0', fraction = '', offset] = TIME.exec(text) ?? [];
  if (hours === undefined) {
    return BLANK_OFFSET.test(text)
      ? { message: 'the offset has no sign; write + as %2B in a URL' }
      : { message: `it must be ${TIME_RULE}` };
  }
  const midnight = dayOf(day);
  if (midnight === undefined) return noSuchDay(day);
  if (Number(hours) > 23) return { message: 'the hour must be from 00 to 23; midnight is 00:00 of the next day' };
  if (Number(minutes) > 59 || Number(seconds) > 59) return { message: 'minutes and seconds must be from 00 to 59' };
  if (offset === undefined) return { message: 'the offset is missing; add Z for UTC, or an offset such as +01:00' };
  const shift = minutesOf(offset);
  if (shift === undefined) {
    return { message: `${offset} is not a valid offset; use Z for UTC, or an offset such as +01:00` };
  }
  const local = (Number(hours) * 60 + Number(minutes)) * MINUTE_MS + Number(seconds) * 1000;
  const at = midnight + local + Number(fraction.padEnd(3, '0').slice(0, 3)) - shift * MINUTE_MS;
  return at < YEAR_10000 ? at : { message: 'it is after the year 9999' };
}

/**
 * Like {@link parseTime}, but also reads `now`, `today`, `yesterday`, `tomorrow`, and durations such as `12h`, `1h30m`, `-2d`, `2d ago`, or
 * `+1w`.
 *
 * @param now milliseconds since 1970, as is the result
 * @param direction whether a duration without a sign points to the past or the future
 */
export function parseRelativeTime(text: string, now: number, direction: 'past' | 'future'): number | TimeProblem {
  if (text === 'now') return now;
  const days = DAYS.get(text);
  if (days !== undefined) return (Math.floor(now / DAY_MS) + days) * DAY_MS;
  if (/^\d{4}-/.test(text)) return parseTime(text);
  const [, ago, sign, signed] = RELATIVE.exec(text) ?? [];
  const seconds = parseDuration(ago ?? signed ?? '');
  if (seconds === undefined) return { message: `it must be a duration such as 12h or 7d, ${TIME_RULE}` };

  const ms = seconds * 1000;
  const at = sign === '+' || (sign === '' && direction === 'future') ? now + ms : now - ms;
  return at >= 0 && at < YEAR_10000 ? at : { message: 'it must lead to a year from 1970 to 9999' };
}

/** Formats milliseconds since 1970 as RFC 3339. */
export function formatTime(at: number): string {
  return new Date(at).toISOString();
}

/** Whether a text names a whole day rather than a moment. */
export function isDay(text: string): boolean {
  return DATE.test(text) || DAYS.has(text);
}

/** Midnight UTC of a day in the form 2026-01-31; undefined when the calendar has no such day. */
function dayOf(text: string): number | undefined {
  const at = Date.parse(`${text}T00:00:00Z`);
  // Some JavaScript engines roll 30 February over into March.
  return Number.isNaN(at) || new Date(at).toISOString().slice(0, 10) !== text ? undefined : at;
}

function minutesOf(offset: string): number | undefined {
  if (/^z$/i.test(offset)) return 0;
  const hours = Number(offset.slice(1, 3));
  const minutes = Number(offset.slice(4));
  if (hours > 23 || minutes > 59) return undefined;
  return (offset.startsWith('-') ? -1 : 1) * (hours * 60 + minutes);
}

function noSuchDay(day: string): TimeProblem {
  return { message: `the date ${day} does not exist` };
}
