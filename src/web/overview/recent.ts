import { useEffect, useState } from 'preact/hooks';
import type { Activity, AuditEntry } from '../../client/client.ts';
import { entryOf } from '../entry.ts';
import { take } from '../lists.ts';
import type { PageProps } from '../page.ts';
import { type ChangeSummary, summarizeChanges } from './changes.ts';

const SHOWN = 6;
/** How many audit entries are loaded at first and after a reconnection, and the most that are kept. */
const PAST = 100;

/**
 * Returns the latest changes, newest first. Past changes come from the audit log, later ones from the stream.
 *
 * @returns undefined if the user may not read the audit log
 */
export function useRecent({ client, live, can }: Omit<PageProps, 'route'>): readonly ChangeSummary[] | undefined {
  const [changes, setChanges] = useState<readonly ChangeSummary[]>([]);
  const isPermitted = can('audit');

  useEffect(() => {
    if (!isPermitted) return undefined;

    let entries: readonly AuditEntry[] = [];
    let isCut = false;

    /** Adds entries to the list, and updates the hook's state. @param more the entries to add, newest first */
    const show = (more: readonly AuditEntry[]) => {
      const all = new Map([...more, ...entries].map((entry) => [entry.id, entry]));
      entries = [...all.values()].sort((a, b) => Date.parse(b.timestamp) - Date.parse(a.timestamp)).slice(0, PAST);
      isCut ||= entries.length === PAST;
      setChanges(summarizeChanges(entries, isCut).slice(0, SHOWN));
    };

    const catchUp = async () => show(await take(client.audit({ limit: PAST })).catch(() => []));

    const receive = ({ count, latest = [] }: Activity) => {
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
    return () => void listening.then((end) => end());
  }, [live, isPermitted]);

  return isPermitted ? changes : undefined;
}
