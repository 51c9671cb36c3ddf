import { useLayoutEffect, useState } from 'preact/hooks';
import type { Activity, AuditEntry } from '../../client/client.ts';
import { entryOf } from '../entry.ts';
import { take } from '../lists.ts';
import { type Loaded, useLoaded } from '../live.ts';
import type { PageProps } from '../page.ts';

/**
 * The number of changes in the list. If it exceeded the events in one stream message (the API's `MAX_LATEST`), a busy network would reload
 * the list constantly.
 */
export const LISTED = 8;
/** The number of changes that are loaded to color the map by last change. */
const MAPPED = 1000;

/** Audit entries, newest first, with the `performance.now()` at which they were requested or arrived in the stream. */
interface Timed {
  readonly entries: AuditEntry[];
  readonly time: number;
}

/**
 * Returns the latest changes of a network, newest first, for its list of changes and its map. The list is updated from the stream, and is
 * reloaded if a message omits some of the changes or the stream reconnects. The map's entries are reloaded after each change.
 *
 * @param resource the ID of the network; if it is undefined, nothing is loaded
 */
export function useChanges({ client, live, route }: PageProps, resource: string | undefined): Loaded<AuditEntry[]> {
  const limit = route.query.get('by') === 'change' ? MAPPED : LISTED;
  const added = (activity: Activity) => (resource && limit === LISTED ? addedBy(activity, resource) : undefined);

  const [messages, setMessages] = useState<readonly Timed[]>([]);
  useLayoutEffect(
    () =>
      live.listen((activity) => {
        const entries = activity && added(activity);
        if (entries?.length) {
          setMessages((before) => [{ entries, time: performance.now() }, ...before].slice(0, LISTED));
        }
      }),
    [live, resource, limit],
  );

  const load = async (): Promise<Timed> => ({
    time: performance.now(),
    entries: resource ? await take(client.audit({ resource, limit })) : [],
  });
  const { value, error } = useLoaded(
    live,
    load,
    [resource, limit],
    ({ network_id }, activity) => network_id === resource && !added(activity),
  );
  if (!value) return { error };

  const later = messages.flatMap(({ entries, time }) => (time >= value.time ? entries : []));
  if (later.length === 0) return { value: value.entries, error };
  return { value: [...new Map([...later, ...value.entries].map((entry) => [entry.id, entry])).values()], error };
}

/** Returns the entries that a stream message adds to a network's list, newest first, or undefined if the message omits some. */
function addedBy({ changes, latest = [], has_more }: Activity, network: string): AuditEntry[] | undefined {
  const isOwn = ({ network_id }: { readonly network_id: string | null }) => network_id === network;
  const count = changes.filter(isOwn).reduce((sum, change) => sum + change.count, 0);
  const events = latest.filter(isOwn);
  return has_more || events.length < Math.min(count, LISTED) ? undefined : events.map(entryOf).reverse();
}
