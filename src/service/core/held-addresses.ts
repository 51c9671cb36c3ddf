import { invalid } from '../../errors.ts';
import { decideUnreserve } from '../../pool/decide/reservation.ts';
import type { Origin, Owner, PoolEvent } from '../../pool/events.ts';
import type { Network } from '../../pool/network.ts';
import type { Reservation } from '../../pool/reservation.ts';
import { newId, numbersFrom } from './id.ts';

/** Followed by the names of the hosts, which contain no spaces. */
const REASON = 'Held until these hosts have stopped serving it: ';

/**
 * An address that hosts may still serve by DHCP, although the pool has taken it from them. It is stored as a reservation for its
 * previous owner, so no other VM can get it.
 */
export interface HeldAddress {
  readonly network: Network;
  readonly offset: bigint;
  readonly owner: Owner;
  readonly hosts: readonly string[];
  /** That of the reservation. It changes with every change, so a late confirmation cannot end a newer hold. */
  readonly id: string;
}

/** Undefined for the reservation of a user. */
export function holdOf(network: Network, reservation: Reservation | undefined): HeldAddress | undefined {
  if (!reservation?.reason.startsWith(REASON)) return undefined;
  const { id, first, last, owner, reason, expires_at } = reservation;
  // An import, or an earlier release, accepts any reason.
  if (!owner || first !== last || expires_at !== undefined) return undefined;
  return { network, offset: first, owner, hosts: reason.slice(REASON.length).split(' '), id };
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

/** For the reservation of a user. @throws PoolError `invalid_request` if it would pass for a hold */
export function refuseReasonOfHold(reason: string): void {
  if (!reason.startsWith(REASON)) return;
  throw invalid('reason', `"${REASON.trim()}" marks the addresses that ippool holds for agents. Use other words`);
}

/** Holds an address for exactly these hosts; for none, the hold ends. @param held with an `id` if it is held already */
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
    reason: REASON + hosts.join(' '),
    vm_id: owner.vm_id,
    nic: owner.nic,
    ...origin,
  };
  return [...ended, added];
}

/** Ends the part that one host has in a hold. */
export function decideLetGo(held: HeldAddress, host: string, origin: Origin): PoolEvent[] {
  const others = held.hosts.filter((each) => each !== host);
  return decideHold(held, others, origin);
}
