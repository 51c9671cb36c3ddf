import { useEffect, useState } from 'preact/hooks';
import { roundDuration } from '../base/duration.ts';
import { MINUTE_MS } from '../base/time-units.ts';
import { counted } from './parts.tsx';

/** How long ago something was, such as `3 days`; the exact time is in the tooltip. */
export function Age({ since, suffix = '' }: { readonly since: string; readonly suffix?: string }) {
  const [, setTick] = useState(0);
  const age = new Date().getTime() - Date.parse(since);
  const { count, unit } = roundDuration(age / 1000, ['year', 'month', 'day', 'hour', 'minute']);
  useEffect(() => {
    const timer = setInterval(() => setTick((tick) => tick + 1), MINUTE_MS);
    return () => clearInterval(timer);
  }, []);
  return (
    <time dateTime={since} title={since}>
      {unit === 'second' ? 'just now' : `${counted(count, unit)}${suffix}`}
    </time>
  );
}
