import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../base/time-units.ts';

/** Each unit's letter, its length, and the minimum age for which it is used, both in milliseconds. */
const UNITS = [
  ['y', 365 * DAY_MS, 730 * DAY_MS],
  ['d', DAY_MS, 2 * DAY_MS],
  ['h', HOUR_MS, 2 * HOUR_MS],
  ['m', MINUTE_MS, MINUTE_MS],
] as const;

/** Formats an age in at most four characters, such as `45s` or `12d`. */
export function shortAge(milliseconds: number): string {
  const [letter = 's', size = 1000] = UNITS.find(([, , from]) => milliseconds >= from) ?? [];
  return `${Math.floor(milliseconds / size)}${letter}`;
}
