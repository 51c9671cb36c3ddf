import type { AuditEntry } from '../../client/client.ts';
import { take } from '../lists.ts';
import { type Loaded, useLoaded } from '../live.ts';
import type { PageProps } from '../page.ts';

/** In a list. */
export const LISTED = 10;
/** That a map by last change is from. */
const MAPPED = 1000;

/** The latest changes of a network, newest first. Its map and its list ask for the same number, so that they share the request. */
export function useChanges(
  { client, live, route }: PageProps,
  resource: string,
  isNeeded = true,
): Loaded<AuditEntry[]> {
  const limit = route.query.get('by') === 'change' ? MAPPED : LISTED;
  const load = async () => (isNeeded ? take(client.audit({ resource, limit })) : []);
  return useLoaded(live, load, [resource, limit], ({ network_id }) => isNeeded && network_id === resource);
}
