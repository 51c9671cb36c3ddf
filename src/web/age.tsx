import { useEffect, useState } from 'preact/hooks';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../base/time-units.ts';
import { counted } from './parts.tsx';

/** Each unit's name, its length, and the minimum age for which it is used, both in milliseconds. */
const UNITS = [
  ['year', 365 * DAY_MS, 730 * DAY_MS],
  ['month', 30 * DAY_MS, 90 * DAY_MS],
  ['day', DAY_MS, 2 * DAY_MS],
  ['hour', HOUR_MS, 2 * HOUR_MS],
  ['minute', MINUTE_MS, MINUTE_MS],
] as const;

/** How long ago something was, such as `3 days`; the exact time is in the tooltip. */
export function Age({ since, suffix = '' }: { readonly since: string; readonly suffix?: string }) {
  const [, setTick] = useState(0);
  const age = new Date().getTime() - Date.parse(since);
  const [name, size = 0] = UNITS.find(([, , from]) => age >= from) ?? [];
  useEffect(() => {
    const timer = setInterval(() => setTick((tick) => tick + 1), MINUTE_MS);
    return () => clearInterval(timer);
  }, []);
  return (
    <time dateTime={since} title={since}>
      {name === undefined ? 'just now' : `${counted(Math.floor(age / size), name)}${suffix}`}
    </time>
  );
}
