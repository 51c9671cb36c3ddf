import { parseAddress } from '../../../base/net/address.ts';
import { parseRange } from '../../../base/net/range.ts';
import { Allocation } from '../allocation/allocation.ts';
import type { CoolingSpan } from '../space/cooling-span.ts';
import type { IpCooling, IpReleased, Owner, PoolEvent, ReservationAdded } from './events.ts';
import { heldForOf } from '../reservation/hold.ts';
import type { Network } from '../network/network.ts';
import type { Reservation } from '../reservation/reservation.ts';
import { reservationKindOf } from '../reservation/reservation-kind.ts';

// Converts events into the objects that a network stores: allocations, cooling spans, and reservations.

/** The allocation that an event adds. */
export function allocationOf(
  network: Pick<Network, 'offsetOf'>,
  event: Extract<PoolEvent, { type: 'ip_allocated' }>,
): Allocation {
  const offset = network.offsetOf(event.ip) ?? 0n;
  const { at, allocated_at = at, id } = event;
  return new Allocation(event, offset, lastOffsetOf(network, event, offset), allocated_at, event, id);
}

/** The allocation that an event changes. */
export function allocationAt(
  network: Pick<Network, 'offsetOf' | 'byOffset'>,
  { ip }: { readonly ip: string },
): Allocation | undefined {
  const offset = network.offsetOf(ip);
  return offset === undefined ? undefined : network.byOffset(offset);
}

/** Returns the offset of an event's last address. @param offset the offset of its first address */
export function lastOffsetOf(
  network: Pick<Network, 'offsetOf'>,
  { end_ip }: { readonly end_ip?: string | undefined },
  offset: bigint,
): bigint {
  return end_ip === undefined ? offset : (network.offsetOf(end_ip) ?? offset);
}

export function coolingSpanOf(network: Network, event: IpReleased | IpCooling): CoolingSpan | undefined {
  const { vm_id, nic, key, cooling_until = 0, sticky_until = 0 } = event;
  const offset = network.offsetOf(event.ip);
  if (offset === undefined || (cooling_until === 0 && sticky_until === 0)) return undefined;
  const owner: Owner = key === undefined ? { vm_id, nic } : { vm_id, nic, key };
  return { ...owner, offset, last: lastOffsetOf(network, event, offset), cooling_until, sticky_until };
}

/** The reservation that an event adds. */
export function reservationOf(network: Pick<Network, 'origin'>, event: ReservationAdded): Reservation {
  const range = parseRange(event.range);
  const { reservation: id, reason, vm_id, nic = '', expires_at, at, created_at = at } = event;
  return {
    id,
    kind: reservationKindOf(event),
    first: (range?.first ?? 0n) - network.origin,
    last: (range?.last ?? 0n) - network.origin,
    reason,
    ...(event.owner !== undefined && { responsible: event.owner }),
    held_for: heldForOf(event),
    ...(event.held_macs && { held_macs: event.held_macs }),
    ...(event.charged_to !== undefined && { charged_to: event.charged_to }),
    owner: vm_id === undefined ? undefined : { vm_id, nic },
    expires_at,
    created_at,
  };
}

export function storedGatewayOf(text: string | null | undefined): bigint | undefined {
  return text === undefined || text === null ? undefined : parseAddress(text)?.value;
}
