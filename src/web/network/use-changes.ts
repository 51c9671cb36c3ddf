import { useLayoutEffect, useState } from 'preact/hooks';
import type { Activity, AuditEntry } from '../../client/client.ts';
import { entryOf } from '../entry.ts';
import { take } from '../lists.ts';
import { type Loaded, useLoaded } from '../live.ts';
import type { PageProps } from '../page.ts';

/** In a list. With more than a message has (`MAX_LATEST` of the API), a busy network would load it again and again. */
export const LISTED = 8;
/** That a map by last change is from. */
const MAPPED = 1000;

/** Entries, newest first, and when they were asked for or arrived, by `performance.now()`. */
interface Timed {
  readonly entries: AuditEntry[];
  readonly time: number;
}

/**
 * The latest changes of a network, newest first, for its list and its map. The list alone is loaded again only after changes that
 * the connection has left out.
 *
 * @param resource the id of the network; undefined: nothing is loaded
 */
export function useChanges({ client, live, route }: PageProps, resource: string | undefined): Loaded<AuditEntry[]> {
  const limit = route.query.get('by') === 'change' ? MAPPED : LISTED;
  const added = (activity: Activity) => (resource && limit === LISTED ? addedBy(activity, resource) : undefined);
  const [messages, setMessages] = useState<readonly Timed[]>([]);
  useLayoutEffect(
    () =>
      live.listen((activity) => {
        const entries = activity && added(activity);
        if (entries?.length)
          setMessages((before) => [{ entries, time: performance.now() }, ...before].slice(0, LISTED));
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

/** What a message adds to the list of a network, newest first. Undefined: the message has left some of that out. */
function addedBy({ changes, latest = [], has_more }: Activity, network: string): AuditEntry[] | undefined {
  const isOwn = ({ network_id }: { readonly network_id: string | null }) => network_id === network;
  const count = changes.filter(isOwn).reduce((sum, change) => sum + change.count, 0);
  const events = latest.filter(isOwn);
  return has_more || events.length < Math.min(count, LISTED) ? undefined : events.map(entryOf).reverse();
}
