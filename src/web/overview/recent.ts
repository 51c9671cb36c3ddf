import { useEffect, useState } from 'preact/hooks';
import type { Activity, AuditEntry } from '../../client/client.ts';
import { MINUTE_MS } from '../../base/time-units.ts';
import { entryOf } from '../entry.ts';
import { take } from '../lists.ts';
import type { PageProps } from '../page.ts';
import { type ChangeSummary, summarizeChanges } from './changes.ts';

export interface Recent {
  /** The latest changes, newest first. */
  readonly changes: readonly ChangeSummary[];
  /** The number of changes in each recent minute. The current minute comes last. */
  readonly perMinute: readonly number[];
}

const SHOWN = 6;
const MINUTES = 15;
/** How many audit entries are loaded at first and after a reconnection, and the most that are kept. */
const PAST = 100;

/**
 * Returns the newest changes, and the number of changes per minute. Past changes come from the audit log, later ones from the stream.
 *
 * @returns undefined if the user may not read the audit log
 */
export function useRecent({ client, live, can }: Omit<PageProps, 'route'>): Recent | undefined {
  const [recent, setRecent] = useState<Recent>({ changes: [], perMinute: [] });
  const isPermitted = can('audit');

  useEffect(() => {
    if (!isPermitted) return undefined;

    const byMinute = new Map<number, number>();
    let entries: readonly AuditEntry[] = [];
    let isCut = false;

    /** Adds entries to the list, and updates the hook's state. @param more the entries to add, newest first */
    const show = (more: readonly AuditEntry[]) => {
      const all = new Map([...more, ...entries].map((entry) => [entry.id, entry]));
      entries = [...all.values()].sort((a, b) => Date.parse(b.timestamp) - Date.parse(a.timestamp)).slice(0, PAST);
      isCut ||= entries.length === PAST;
      const now = minuteOf(new Date());
      const perMinute = Array.from({ length: MINUTES }, (_, index) => byMinute.get(now - MINUTES + 1 + index) ?? 0);
      for (const minute of byMinute.keys()) if (minute <= now - MINUTES) byMinute.delete(minute);
      setRecent({ changes: summarizeChanges(entries, isCut).slice(0, SHOWN), perMinute });
    };

    const catchUp = async () => {
      const past = await take(client.audit({ limit: PAST })).catch(() => []);
      const minutes = past.map(({ timestamp }) => minuteOf(new Date(timestamp)));
      // Take the maximum instead of the sum, because the stream may have counted the same changes.
      for (const minute of new Set(minutes)) {
        byMinute.set(minute, Math.max(byMinute.get(minute) ?? 0, minutes.filter((each) => each === minute).length));
      }
      show(past);
    };

    const receive = ({ count, latest = [] }: Activity) => {
      const minute = minuteOf(new Date());
      byMinute.set(minute, (byMinute.get(minute) ?? 0) + count);
      if (latest.length > 0 && count > latest.length) {
        // The message omits some changes, so keeping the older entries would leave a gap in the list.
        entries = [];
        isCut = true;
      }
      show(latest.map(entryOf).reverse());
    };

    const listening = live.started.then(() => {
      void catchUp();
      return live.listen((activity) => (activity ? receive(activity) : void catchUp()));
    });
    const timer = setInterval(() => new Date().getSeconds() === 0 && show([]), 1000);
    return () => {
      void listening.then((end) => end());
      clearInterval(timer);
    };
  }, [live, isPermitted]);

  return isPermitted ? recent : undefined;
}

const minuteOf = (time: Date) => Math.floor(time.getTime() / MINUTE_MS);
