import type { Span } from '../../../base/collections/span.ts';
import { formatAddress } from '../../../base/net/address.ts';
import { lastAddress } from '../../../base/net/cidr.ts';
import { formatRange, type Range } from '../../../base/net/range.ts';
import { PoolError } from '../../../base/errors.ts';
import type { Origin, Owner, PoolEvent, ReservationAdded } from '../events/events.ts';
import type { Network } from '../network/network.ts';
import { isReservedFor } from '../reservation/owners.ts';
import { isForNobody, type Reservation } from '../reservation/reservation.ts';
import { withKind } from '../reservation/reservation-kind.ts';
import { isSameVm, storedOwner } from '../owner/normalize.ts';

export interface ReservationSpec {
  /** The default is `user`. */
  readonly kind?: 'user' | 'preexisting' | 'previous_gateway';
  readonly range: Range;
  readonly reason: string;
  readonly responsible?: string | undefined;
  /** The only owner that may get the addresses. If undefined, no owner may get them. */
  readonly owner: Owner | undefined;
  /** Milliseconds since 1970, or undefined if the reservation never expires. */
  readonly expires_at: number | undefined;
}

/**
 * Reserves addresses for one owner, or withholds them from all owners. The range must not overlap other reservations, except holds for the
 * owner's VM and the hypervisors' own addresses.
 *
 * A range for nobody may also surround allocations and holds, as it does if they are recorded in it later. It must include more than one
 * of them has, because a caller who reserves a single address relies on the refusal to learn that the address is in use.
 *
 * @throws PoolError `invalid_address` outside the network; `reservation_overlap`; `address_taken` if an address is allocated to another
 * owner
 */
export function decideReserve(network: Network, id: string, spec: ReservationSpec, origin: Origin): [ReservationAdded] {
  const { kind = 'user', range, reason, responsible, expires_at } = spec;
  const owner = spec.owner && storedOwner(network, spec.owner);
  const { cidr } = network;
  const text = formatRange(range);
  if (range.family !== cidr.family || range.first < cidr.base || range.last > lastAddress(cidr)) {
    throw new PoolError('invalid_address', `range ${text} is not inside ${network.cidrText}`, { field: 'range' });
  }

  const { first, last } = network.assignable.around({
    first: range.first - network.origin,
    last: range.last - network.origin,
  });
  const surrounds = (used: Span) => {
    const inner = network.assignable.around(used);
    return isForNobody({ kind, owner }) && (first < inner.first || last > inner.last);
  };

  for (const other of network.reservationIndex.overlapping({ first, last })) {
    if (other.kind === 'host' || (other.kind === 'hold' && surrounds(other))) continue;
    if (other.kind === 'hold' && other.owner && owner && isSameVm(other.owner.vm_id, owner.vm_id)) continue;

    const advice =
      other.first <= first && last <= other.last
        ? ', which already keeps VMs out of the whole range'
        : ': to widen that reservation, delete it and reserve the whole range. Its allocations stay';
    const remedy = isForNobody(other) && isForNobody({ kind, owner }) ? advice : '';
    throw overlapError(text, other, remedy);
  }

  for (const allocation of network.allocations(first)) {
    if (allocation.offset > last || surrounds({ first: allocation.offset, last: allocation.last })) break;
    if (isReservedFor({ kind, owner }, allocation)) continue;

    const ip = formatAddress(cidr.family, network.origin + allocation.offset);
    const remedy = isForNobody({ kind, owner })
      ? 'reserve a wider range, which keeps the allocation, or release it first'
      : 'release it first';
    throw new PoolError(
      'address_taken',
      `${ip} is allocated to ${allocation.vm_id || 'an owner without a VM'}: ${remedy}`,
      {
        field: 'range',
        ip,
        vm_id: allocation.vm_id,
      },
    );
  }

  return [
    withKind<ReservationAdded>(kind, {
      type: 'reservation_added',
      network: network.id,
      ...network.vrfField,
      reservation: id,
      range: text,
      reason,
      ...(responsible !== undefined && { owner: responsible }),
      ...(owner ? { vm_id: owner.vm_id, nic: owner.nic } : {}),
      ...(expires_at === undefined ? {} : { expires_at }),
      ...origin,
    }),
  ];
}

/** The refusal of a range that overlaps a reservation. */
export function overlapError(range: string, { id, reason }: Reservation, remedy = ''): PoolError {
  const text = `range ${range} overlaps reservation ${id}${reason === '' ? '' : ` (${reason})`}${remedy}`;
  return new PoolError('reservation_overlap', text, { field: 'range', reservation: id });
}

/** Ends a reservation. @throws PoolError `reservation_not_found` */
export function decideUnreserve(
  network: Network,
  id: string,
  reason: 'removed' | 'expired',
  origin: Origin,
): PoolEvent[] {
  const { first, last } = resolveReservation(network, id);
  const text = first === last ? network.ipAt(first) : `${network.ipAt(first)}-${network.ipAt(last)}`;
  return [
    {
      type: 'reservation_removed',
      network: network.id,
      ...network.vrfField,
      reservation: id,
      range: text,
      reason,
      ...origin,
    },
  ];
}

/** The reservation with an id. @throws PoolError `reservation_not_found` */
export function resolveReservation(network: Network, id: string): Reservation {
  const reservation = network.reservations.get(id);
  if (reservation) return reservation;
  throw new PoolError('reservation_not_found', `Network ${network.id} has no reservation ${id.slice(0, 64)}`, {
    network: network.id,
  });
}
