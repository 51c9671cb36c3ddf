import type { PoolEvent } from '../../pool/events/events.ts';
import type { Network } from '../../pool/network/network.ts';
import type { Reservation } from '../../pool/reservation/reservation.ts';

/** Decides whether a hold counts against a limit. @param chargedTo the name of the token that the hold is charged to */
export type HoldFilter = (offset: bigint, chargedTo: string | undefined) => boolean;

/**
 * Whether more than `limit` addresses of a network would be held, but not allocated, after these events.
 *
 * @param holds the existing holds that may count against the limit
 */
export function hasMoreHolds(
  network: Network,
  holds: Iterable<Reservation>,
  events: readonly PoolEvent[],
  limit: number,
  counts: HoldFilter,
): boolean {
  if (network.reservations.size + events.length <= limit) return false;
  const held = new Set<bigint>();
  for (const { first, charged_to } of holds) if (counts(first, charged_to)) held.add(first);
  const isAllocated = new Map<string, boolean>();
  for (const event of events) {
    if (!('network' in event) || event.network !== network.id) continue;
    if (event.type === 'ip_allocated' || event.type === 'ip_released') {
      isAllocated.set(event.ip, event.type === 'ip_allocated');
    }
    if (event.type !== 'reservation_added' || !event.held_for) continue;
    const offset = network.offsetOf(event.range);
    if (offset !== undefined && counts(offset, event.charged_to)) held.add(offset);
  }
  const isUnused = (offset: bigint) => !(isAllocated.get(network.ipAt(offset)) ?? network.byOffset(offset));
  return held.size > limit && [...held].filter(isUnused).length > limit;
}
