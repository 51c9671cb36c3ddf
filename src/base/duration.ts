// Durations as people write and read them.
import { DAY_SECONDS, HOUR_SECONDS } from './time-units.ts';

/** The length of each unit, and the shortest duration that is rounded to it, both in seconds. */
const UNITS = {
  year: { length: 365 * DAY_SECONDS, from: 730 * DAY_SECONDS },
  month: { length: 30 * DAY_SECONDS, from: 90 * DAY_SECONDS },
  week: { length: 7 * DAY_SECONDS, from: 14 * DAY_SECONDS },
  day: { length: DAY_SECONDS, from: 2 * DAY_SECONDS },
  hour: { length: HOUR_SECONDS, from: 2 * HOUR_SECONDS },
  minute: { length: 60, from: 60 },
  second: { length: 1, from: 0 },
} as const;

type Unit = keyof typeof UNITS;

/** The units that users can write. Any beginning of a unit's plural stands for it. */
const WRITTEN = ['week', 'day', 'hour', 'minute', 'second'] as const;
const USUAL = ['day', 'hour', 'minute'] as const;
const ABBREVIATIONS = { day: 'days', hour: 'h', minute: 'min', second: 's' } as const;

const NUMBER = String.raw`(\d{1,12}(?:\.\d*)?|\.\d+)`;
const BARE = new RegExp(`^${NUMBER}$`);
const PART = String.raw`${NUMBER}\s*([a-z]+)\s*`;

export const DURATION_RULE = 'must be a number of seconds, or a duration such as 90m, 12h, or 7d';

/**
 * Parses a duration such as `3600`, `1h30m`, `1.5h`, or `7 days`, and rounds it up to whole seconds. Returns undefined if it is invalid.
 *
 * @param bareUnit the seconds that a number without a unit stands for
 */
export function parseDuration(text: string, bareUnit = 1): number | undefined {
  const trimmed = text.trim();
  if (BARE.test(trimmed)) return wholeSeconds(Number(trimmed) * bareUnit);

  let seconds = 0;
  let length = 0;
  for (const [part, count, word = ''] of trimmed.matchAll(new RegExp(PART, 'giy'))) {
    const unit = WRITTEN.find((name) => `${name}s`.startsWith(word.toLowerCase()));
    // Other programs read M as a month, and a lease that ends after a minute instead would free a VM's address.
    if (unit === undefined || word === 'M') return undefined;
    seconds += Number(count) * UNITS[unit].length;
    length += part.length;
  }
  return length > 0 && length === trimmed.length ? wholeSeconds(seconds) : undefined;
}

/** Rounds up, but ignores the errors of floating point, in which 1.1 * 3600 is 3960.0000000000005. */
export function wholeSeconds(seconds: number): number {
  return Math.ceil(Number(seconds.toFixed(6)));
}

/** Rounds a duration down to the first of `units` that suits it, or else to seconds. */
export function roundDuration<U extends Unit>(
  seconds: number,
  units: readonly U[],
): { count: number; unit: U | 'second' } {
  const unit = units.find((each) => seconds >= UNITS[each].from) ?? 'second';
  return { count: Math.floor(seconds / UNITS[unit].length), unit };
}

/** Formats a duration in round figures, such as `90 s`, `5 min`, or `3 days`. */
export function formatRoughDuration(seconds: number): string {
  const { count, unit } = roundDuration(seconds, seconds < 120 ? [] : USUAL);
  return `${count} ${ABBREVIATIONS[unit]}`;
}

/** Formats a duration in the largest unit that divides it evenly, such as `90 minutes`, so that it can be parsed again. */
export function formatDuration(seconds: number): string {
  if (seconds === 0) return '0';
  const unit = USUAL.find((each) => seconds % UNITS[each].length === 0) ?? 'second';
  const count = seconds / UNITS[unit].length;
  return `${count} ${unit}${count === 1 ? '' : 's'}`;
}
