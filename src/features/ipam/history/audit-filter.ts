import type { AddressFilter } from '../../../base/net/placement.ts';
import { otherNetworksOf } from '../../../core/pool/events/reshape-event.ts';
import type { Block } from '../../../core/pool/tree/tree.ts';
import type { Recorded } from '../../../core/store/history.ts';
import { matcherOf, type NetworkFilter } from '../../../core/engine/queries/network-filter.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import { isPlacedEvent } from './past-filter.ts';

/** The filter of the audit log. */
export interface AuditQuery extends AddressFilter {
  readonly since?: number | undefined;
  readonly until?: number | undefined;
  /** An event type, or `network_created` or `network_deleted`. */
  readonly action?: string | undefined;
  /** An address; a network by its ID, or by its name or CIDR while it exists; or the subject of an event. */
  readonly resource?: string | undefined;
  readonly vrf?: string | undefined;
  /** Who made the change. */
  readonly user?: string | undefined;
  readonly request_id?: string | undefined;
  /** Only entries older than the entry with this id. */
  readonly after?: string | undefined;
  /** Selects entries by the current metadata of their network. */
  readonly networks?: NetworkFilter | undefined;
}

/**
 * Returns a predicate for the conditions that a search of the history cannot apply itself.
 *
 * @param blocksOf the networks and containers that the caller sees; only called if the filter needs them
 */
export async function auditTest(
  { networks = {}, within, containing }: AuditQuery,
  blocksOf: () => readonly Block[],
): Promise<(recorded: Recorded) => boolean> {
  const isFiltered = Object.values<unknown>({ ...networks }).some((value) => value !== undefined);
  const ids = isFiltered ? new Set<string>() : undefined;
  const matches = matcherOf(networks);
  if (ids) await new TimeSlicer().each(blocksOf(), (block) => matches(block) && ids.add(block.id));
  return ({ event }) => {
    if (ids && ![event, ...otherNetworksOf(event)].some(({ network = '' }) => ids.has(network))) return false;
    return isPlacedEvent(event, { within, containing });
  };
}
