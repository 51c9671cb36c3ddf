import { PoolError } from '../../../base/errors.ts';
import type { Deletion } from '../../../core/pool/network/deleted.ts';
import type { IpReleased } from '../../../core/pool/events/events.ts';
import { isPoolEvent } from '../../../core/pool/reducer.ts';
import { type History, isRecordNumber } from '../../../core/store/history.ts';
import { HOUR_MS } from '../../../base/time-units.ts';

// The state keeps only the settings and reservations of a deleted network. Its allocations are in the history, which a repair, the
// retention, a restored backup, or a migration may have cut.

/** A deletion that releases many allocations takes several commits. Its releases are searched only this far back. */
const DELETION_MS = HOUR_MS;

type Searchable = Pick<History, 'search'>;

/**
 * Returns the releases that a network's deletion has made, newest first, with the IDs of their records.
 *
 * @param after the ID of the deletion's record; if undefined, the search starts at the network's newest record
 */
export async function releasedBy(history: Searchable, deletion: Deletion, after?: string) {
  const released: { readonly id: string; readonly event: IpReleased }[] = [];
  const types = ['ip_released', 'network_added'];
  const query = { network: deletion.network, since: deletion.at - DELETION_MS, types };
  for await (const { id, event } of history.search({ ...query, ...(after !== undefined && { after }) })) {
    if (!isPoolEvent(event) || event.type !== 'ip_released') break;
    if (event.reason === 'network_removed') released.push({ id, event });
  }
  return released;
}

/**
 * Checks that the history still has all releases of a deletion, so that the network can be restored with all its allocations.
 *
 * @param released what {@link releasedBy} has found
 * @throws PoolError `history_incomplete`
 */
export async function requireAllReleased(
  history: Searchable,
  deletion: Deletion,
  released: readonly { readonly id: string }[],
): Promise<void> {
  const { allocations, events } = deletion.kept;
  const isDrained = events.some((event) => event.type === 'network_added' && event.drain);
  if (!isDrained || allocations === 0) return;
  // A restore that takes several commits finds the remaining allocations through this record.
  const id = await recordOf(history, deletion);
  if (id !== undefined) {
    // Deletions that were recorded by earlier releases of ippool have no count of allocations, so look for gaps in the history instead.
    const oldest = released.at(-1)?.id ?? id;
    if (allocations === undefined ? await hasNoGap(history, oldest, id) : released.length >= allocations) return;
  }
  const { network, cidr } = deletion;
  const known = allocations === undefined ? '' : ` (it has ${released.length} of ${allocations})`;
  const text =
    `${cidr} cannot be restored, because the history of its deletion is missing or incomplete${known}, so addresses that are ` +
    'in use could be allocated again. Restore a backup that has this history, or add the network again and import its allocations';
  throw new PoolError('history_incomplete', text, {
    network,
    found: released.length,
    ...(allocations && { allocations }),
  });
}

/** Returns the ID of a deletion's record. An imported deletion has no record, because it happened on another server. */
async function recordOf(history: Searchable, { network, at, kept }: Deletion): Promise<string | undefined> {
  if (kept.since !== undefined) return undefined;
  for await (const { id } of history.search({ network, since: at, types: ['network_removed'] })) return id;
  return undefined;
}

/** Whether every record from the one before `first` up to `last` can be read. Only a journal can lose single records. */
async function hasNoGap(history: Searchable, first: string, last: string): Promise<boolean> {
  if (!isRecordNumber(last)) return true;
  let expected = Number(last) - 1;
  for await (const { id } of history.search({ after: last })) {
    if (Number(id) !== expected) return false;
    if (expected-- < Number(first)) return true;
  }
  return false;
}
