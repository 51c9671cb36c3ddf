import { roundDuration } from '../../base/duration.ts';

/** Formats an age in at most four characters, such as `45s` or `12d`. */
export function shortAge(milliseconds: number): string {
  const { count, unit } = roundDuration(milliseconds / 1000, ['year', 'day', 'hour', 'minute']);
  return `${count}${unit.charAt(0)}`;
}
