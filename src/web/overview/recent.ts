import { useEffect, useState } from 'preact/hooks';
import type { Activity, AuditEntry } from '../../client/client.ts';
import { entryOf } from '../entry.ts';
import { take } from '../lists.ts';
import type { PageProps } from '../page.ts';
import { type Change, changesOf } from './changes.ts';

export interface Recent {
  /** The newest first. */
  readonly changes: readonly Change[];
  /** Changes in each of the last minutes, the current one last. */
  readonly perMinute: readonly number[];
}

const SHOWN = 15;
const MINUTES = 15;
const MINUTE_MS = 60_000;
/** Entries of the audit log with which it begins, and goes on after a lost connection. */
const PAST = 100;

/**
 * The newest changes, and how many there are in a minute. The past comes from the audit log, the rest from the connection.
 *
 * @returns undefined: the role of the caller does not permit it
 */
export function useRecent({ client, live, can }: Omit<PageProps, 'route'>): Recent | undefined {
  const [recent, setRecent] = useState<Recent>({ changes: [], perMinute: [] });
  const isPermitted = can('audit');
  useEffect(() => {
    if (!isPermitted) return undefined;
    const byMinute = new Map<number, number>();
    let entries: readonly AuditEntry[] = [];
    let isCut = false;
    /** @param more the newest first */
    const show = (more: readonly AuditEntry[]) => {
      const all = new Map([...more, ...entries].map((entry) => [entry.id, entry]));
      entries = [...all.values()].sort((a, b) => Date.parse(b.timestamp) - Date.parse(a.timestamp)).slice(0, PAST);
      isCut ||= entries.length === PAST;
      const now = minuteOf(new Date());
      const perMinute = Array.from({ length: MINUTES }, (_, index) => byMinute.get(now - MINUTES + 1 + index) ?? 0);
      for (const minute of byMinute.keys()) if (minute <= now - MINUTES) byMinute.delete(minute);
      setRecent({ changes: changesOf(entries, isCut).slice(0, SHOWN), perMinute });
    };
    const catchUp = async () => {
      const past = await take(client.audit({ limit: PAST })).catch(() => []);
      const minutes = past.map(({ timestamp }) => minuteOf(new Date(timestamp)));
      // The connection may have counted the same changes.
      for (const minute of new Set(minutes)) {
        byMinute.set(minute, Math.max(byMinute.get(minute) ?? 0, minutes.filter((each) => each === minute).length));
      }
      show(past);
    };
    const receive = ({ count, latest = [] }: Activity) => {
      const minute = minuteOf(new Date());
      byMinute.set(minute, (byMinute.get(minute) ?? 0) + count);
      if (latest.length > 0 && count > latest.length) {
        // With the older entries, the list would have a gap.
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
