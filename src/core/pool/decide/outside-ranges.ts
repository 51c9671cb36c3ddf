// The rules for addresses that are set aside; see base/set-aside.ts and ../network/ranges.ts.
import type { Span } from '../../../base/collections/span.ts';
import { describeReserved } from '../../../base/set-aside.ts';
import type { AddressSpace } from '../address-space.ts';
import type { Owner } from '../events/events.ts';
import type { Network } from '../network/network.ts';
import { isSameVm } from '../owner/normalize.ts';
import { isScattered } from '../network/scattered.ts';
import { isForNobody, type Reservation } from '../reservation/reservation.ts';

export interface Claimant {
  readonly space: AddressSpace;
  readonly owner: Owner;
  /** Whether a demanded address may lie in a reservation for nobody in particular. */
  readonly inReservation?: boolean | undefined;
  /** Whether the owner represents this hypervisor itself, and may therefore request the hypervisor's own address. */
  readonly standsFor: (host: string) => boolean;
  /** Returns the names of the hypervisors that have one of their own addresses in the span. */
  readonly hostsIn: (span: Span) => string[];
}

/**
 * Whether an address outside the network's ranges may be allocated, to record that a guest uses it. Two kinds of network do not allow this:
 * a scattered network (see ../network/scattered.ts), where the rest of the CIDR belongs to somebody else, and a network in which each VM
 * has its own subnet.
 */
export function recordsOutsideRanges({ cidr, settings }: Pick<Network, 'cidr' | 'settings'>): boolean {
  return !isScattered(cidr, settings) && settings.subnet_length === undefined;
}

/** Whether a request may have addresses in a reservation that is not its own. */
export function opens({ inReservation }: Claimant, reservation: Reservation): boolean {
  return inReservation === true && isForNobody(reservation);
}

/**
 * Returns why an owner cannot have a span that is set aside, such as "reserved: printer", or undefined if it can.
 *
 * Inside the ranges, the addresses of hypervisors are protected by reservations, and the gateways of other networks by exclusions. Outside
 * the ranges they have no such protection, so this function checks for them directly.
 *
 * @param span must lie entirely inside one reservation, or outside all reservations
 */
export function obstacleToRecording(network: Network, span: Span, claimant: Claimant): string | undefined {
  const { space, owner, standsFor, hostsIn } = claimant;
  const { assignable, reservationIndex } = network;
  const applying = assignable.reservedAt(span.first)?.reservation;
  // An opened reservation must not hide another that overlaps it, as a dispute may.
  const reservation =
    applying && opens(claimant, applying)
      ? reservationIndex.overlapping(assignable.around(span)).find((other) => !isForNobody(other))
      : applying;
  const isOwn = reservation?.owner !== undefined && isSameVm(reservation.owner.vm_id, owner.vm_id);
  if (reservation && !isOwn) return describeReserved(reservation.reason);
  if (!hostsIn(span).every(standsFor)) return 'the address of a hypervisor';
  const isInSpan = (value: bigint) => value >= network.origin + span.first && value <= network.origin + span.last;
  for (const { vrf, cidr, gateway } of space.matching({ gateway_on_link: true })) {
    const isNear = vrf === network.vrf && cidr.family === network.cidr.family;
    if (isNear && gateway !== undefined && isInSpan(gateway)) return 'the gateway of another network';
  }
  return undefined;
}
