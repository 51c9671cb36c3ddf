// When a network is enlarged while DHCP serves it, ippool reserves the added range and the former network or broadcast address (the
// "former end"), because hosts and guests still have the old netmask. For example, from 10.1.0.0/24 to 10.1.0.0/23:
//
//     10.1.0.1 ─────── 10.1.0.254   10.1.0.255   10.1.1.0 ─────── 10.1.1.254
//     as before                     former end   added range
import type { Reservation } from './reservation.ts';

export function isAddedRange({ kind }: Reservation): boolean {
  return kind === 'added_range';
}

/** Returns advice for an error message if the range that a resize added is still reserved, and otherwise undefined. */
export function addedRangeAdvice(fromGrowth: readonly Reservation[]): string | undefined {
  if (!fromGrowth.some(isAddedRange)) return undefined;
  return 'the added range is reserved until every host serves it; ippool network resize with the current CIDR shows what to do';
}

export function isFromGrowth({ kind }: Reservation): boolean {
  return kind === 'added_range' || kind === 'former_end';
}
