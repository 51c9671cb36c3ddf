import { invalid } from '../../errors.ts';
import { decideUnreserve } from '../../pool/decide/reservation.ts';
import type { Origin, Owner, PoolEvent } from '../../pool/events.ts';
import { HOLD_REASON, holdFields } from '../../pool/hold.ts';
import type { Network } from '../../pool/network.ts';
import type { Reservation } from '../../pool/reservation.ts';
import { newId, numbersFrom } from './id.ts';

/**
 * An address that hosts may still serve by DHCP, although the pool has taken it from them. It is stored as a reservation for its
 * previous owner, so no other VM can get it.
 */
export interface HeldAddress {
  readonly network: Network;
  readonly offset: bigint;
  readonly owner: Owner;
  readonly hosts: readonly string[];
  /** The ID of the reservation. Each change of the hold gives it a new ID, so a late confirmation cannot end a newer hold. */
  readonly id: string;
}

/** Returns undefined for a user's reservation. */
export function holdOf(network: Network, reservation: Reservation | undefined): HeldAddress | undefined {
  if (!reservation?.held_for || !reservation.owner) return undefined;
  const { id, first, owner, held_for } = reservation;
  return { network, offset: first, owner, hosts: held_for, id };
}

export function heldIn(network: Network): HeldAddress[] {
  return [...network.reservations.values()].flatMap((reservation) => holdOf(network, reservation) ?? []);
}

/** The reservation or hold that includes an address. They cannot overlap. */
export function reservationAt(network: Network, offset: bigint): Reservation | undefined {
  for (const each of network.reservations.values()) if (each.first <= offset && offset <= each.last) return each;
  return undefined;
}

/** Whether a reservation other than a hold includes an address. */
export function isReservedByUser(network: Network, offset: bigint): boolean {
  const reservation = reservationAt(network, offset);
  return reservation !== undefined && !holdOf(network, reservation);
}

/**
 * Checks the reason of a user's reservation.
 *
 * @throws PoolError `invalid_request` if the reservation would be read as a hold
 */
export function refuseReasonOfHold(reason: string): void {
  if (!reason.startsWith(HOLD_REASON)) return;
  throw invalid('reason', `"${HOLD_REASON.trim()}" marks the addresses that ippool holds for agents. Use other words`);
}

/** Holds an address for exactly these hosts, or ends the hold if there are none. Pass an `id` to replace an existing hold. */
export function decideHold(
  { network, offset, owner, id }: Omit<HeldAddress, 'id' | 'hosts'> & { readonly id?: string | undefined },
  hosts: readonly string[],
  origin: Origin,
): PoolEvent[] {
  const ended = id === undefined ? [] : decideUnreserve(network, id, 'removed', origin);
  if (hosts.length === 0) return ended;
  const range = network.ipAt(offset);
  const added: PoolEvent = {
    type: 'reservation_added',
    network: network.id,
    ...network.vrfField,
    reservation: newId('res', numbersFrom(`${range} ${id ?? ''} ${origin.at} ${origin.request_id}`)),
    range,
    ...holdFields(hosts),
    vm_id: owner.vm_id,
    nic: owner.nic,
    ...origin,
  };
  return [...ended, added];
}

/** Removes one host from a hold. */
export function decideLetGo(held: HeldAddress, host: string, origin: Origin): PoolEvent[] {
  const others = held.hosts.filter((each) => each !== host);
  return decideHold(held, others, origin);
}
