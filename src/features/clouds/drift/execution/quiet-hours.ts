import { PoolError } from '../../../../base/errors.ts';
import type { QuietHours } from './control-events.ts';

/**
 * Whether a time is within quiet hours. Quiet hours follow local time: an hour that daylight saving time repeats is quiet twice, and an
 * hour that it skips is never quiet.
 *
 * @param at milliseconds since 1970
 */
export function isQuiet({ from, to, time_zone }: QuietHours, at: number): boolean {
  const time = wallClockOf(time_zone).format(at);
  return from < to ? time >= from && time < to : time >= from || time < to;
}

/** @throws PoolError `invalid_request` */
export function checkQuietHours({ from, to, time_zone }: QuietHours): void {
  if (from === to) {
    throw invalid(
      'to',
      `it must differ from quiet_hours.from (${to}); to stop all changes, freeze the provider (ippool provider freeze)`,
    );
  }
  try {
    wallClockOf(time_zone);
  } catch {
    throw invalid('time_zone', `${time_zone} is unknown; use a name such as Europe/Berlin, or UTC`);
  }
}

function wallClockOf(timeZone: string): Intl.DateTimeFormat {
  return new Intl.DateTimeFormat('en-US', { timeZone, hour: '2-digit', minute: '2-digit', hourCycle: 'h23' });
}

function invalid(member: keyof QuietHours, text: string): PoolError {
  const field = `quiet_hours.${member}`;
  return new PoolError('invalid_request', `${field} is invalid: ${text}`, { field });
}
