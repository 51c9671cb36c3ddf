// Durations as people write and read them.
import { DAY_SECONDS, HOUR_SECONDS } from './time-units.ts';

/** The length of each unit, in seconds. */
const SECONDS = {
  week: 7 * DAY_SECONDS,
  day: DAY_SECONDS,
  hour: HOUR_SECONDS,
  minute: 60,
  second: 1,
} as const;

/** The units that users can write. Any beginning of a unit's plural stands for it. */
const WRITTEN = ['week', 'day', 'hour', 'minute', 'second'] as const;
const NUMBER = String.raw`(\d{1,12}(?:\.\d*)?|\.\d+)`;
const BARE = new RegExp(`^${NUMBER}$`);
const PART = new RegExp(String.raw`${NUMBER}\s*([a-z]+)\s*`, 'giy');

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
  for (const [part, count, word = ''] of trimmed.matchAll(PART)) {
    const unit = WRITTEN.find((name) => `${name}s`.startsWith(word.toLowerCase()));
    // Other programs read M as a month, and a lease that ends after a minute instead would free a VM's address.
    if (unit === undefined || word === 'M') return undefined;
    seconds += Number(count) * SECONDS[unit];
    length += part.length;
  }
  return length > 0 && length === trimmed.length ? wholeSeconds(seconds) : undefined;
}

/** Rounds up, but ignores the errors of floating point, in which 1.1 * 3600 is 3960.0000000000005. */
export function wholeSeconds(seconds: number): number {
  return Math.ceil(Number(seconds.toFixed(6)));
}
