// The reservations of a network that has grown while DHCP served it. From 10.1.0.0/24 to 10.1.0.0/23:
//
//     10.1.0.1 ─────── 10.1.0.254   10.1.0.255   10.1.1.0 ─────── 10.1.1.254
//     as before                     former end   added range
//
// Stored and exported reservations are recognized by their reasons, so the wording must not change.
import { invalid } from '../errors.ts';
import type { Reservation } from './reservation.ts';

/** ippool removes this reservation when every host has the new netmask. */
export const ADDED_RANGE_REASON = 'Added by a resize, and reserved until every host serves it';

/** A user removes this reservation, because ippool cannot tell whether a guest or a router still has the old netmask. */
export const FORMER_END_REASON = 'Former network or broadcast address, unreachable with the old netmask';

export function isAddedRange({ reason, owner }: Reservation): boolean {
  return reason === ADDED_RANGE_REASON && owner === undefined;
}

export function isFormerEnd({ reason, owner }: Reservation): boolean {
  return reason === FORMER_END_REASON && owner === undefined;
}

/** Checks the reason of a user's reservation. @throws PoolError `invalid_request` */
export function refuseReasonOfGrowth(reason: string): void {
  if (reason !== ADDED_RANGE_REASON && reason !== FORMER_END_REASON) return;
  throw invalid('reason', 'this text marks the addresses that ippool reserves after a resize. Use other words');
}

/** Undefined if no added range of a network is reserved. */
export function addedRangeAdvice(fromGrowth: readonly Reservation[]): string | undefined {
  if (!fromGrowth.some(isAddedRange)) return undefined;
  return 'the added range is reserved until every host serves it; ippool network resize with the current CIDR shows what to do';
}

export function isFromGrowth(reservation: Reservation): boolean {
  return isAddedRange(reservation) || isFormerEnd(reservation);
}
