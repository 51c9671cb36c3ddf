import { DAY_SECONDS, HOUR_SECONDS } from '../base/time-units.ts';

const UNITS = { s: 1, m: 60, h: HOUR_SECONDS, d: DAY_SECONDS } as const;

export const DURATION_RULE = 'must be a number of seconds, or a duration such as 90m, 12h, or 7d';

/** Parses a duration into seconds: a plain number, or one with a unit, such as 90m, 12h, or 7d. Returns undefined if it is invalid. */
export function parseDuration(text: string): number | undefined {
  const [, digits, unit = 's'] = /^(\d{1,10})([smhd])?$/.exec(text) ?? [];
  return digits === undefined ? undefined : Number(digits) * UNITS[unit as keyof typeof UNITS];
}
