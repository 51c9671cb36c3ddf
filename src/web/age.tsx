import { useEffect, useState } from 'preact/hooks';
import { counted } from './parts.tsx';

const DAY_MS = 86_400_000;
/** Each unit's name, its length, and the minimum age for which it is used, both in milliseconds. */
const UNITS = [
  ['year', 365 * DAY_MS, 730 * DAY_MS],
  ['month', 30 * DAY_MS, 90 * DAY_MS],
  ['day', DAY_MS, 2 * DAY_MS],
  ['hour', 3_600_000, 7_200_000],
  ['minute', 60_000, 60_000],
] as const;

/** How long ago something was, such as `3 days`; the exact time is in the tooltip. */
export function Age({ since, suffix = '' }: { readonly since: string; readonly suffix?: string }) {
  const [, setTick] = useState(0);
  const age = new Date().getTime() - Date.parse(since);
  const [name, size = 0] = UNITS.find(([, , from]) => age >= from) ?? [];
  useEffect(() => {
    const timer = setInterval(() => setTick((tick) => tick + 1), 60_000);
    return () => clearInterval(timer);
  }, []);
  return (
    <time dateTime={since} title={since}>
      {name === undefined ? 'just now' : `${counted(Math.floor(age / size), name)}${suffix}`}
    </time>
  );
}
