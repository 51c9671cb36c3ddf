import type { Origin, Owner, PoolEvent } from '../../../core/pool/events/events.ts';
import { holdFields } from '../../../core/pool/reservation/hold.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { Reservation } from '../../../core/pool/reservation/reservation.ts';
import { newId, numbersFrom } from '../../../core/engine/id.ts';

/**
 * An address that hosts may still serve by DHCP, although the pool has taken it from them. It is stored as a reservation for its
 * previous owner, so no other VM can get it. It may lie inside the reservation of a user, and then takes precedence.
 */
export interface HeldAddress {
  readonly network: Network;
  readonly offset: bigint;
  readonly owner: Owner;
  readonly hosts: readonly string[];
  /** The MACs to which the hosts may have served the address, as far as they are known. */
  readonly macs: readonly string[];
  /** The token whose quota the hold counts against. */
  readonly chargedTo?: string | undefined;
  /** The ID of the reservation. Each change of the hold gives it a new ID, so a late confirmation cannot end a newer hold. */
  readonly id: string;
}

/** Returns the hold that a reservation represents, or undefined if the reservation is not a hold. */
export function holdOf(network: Network, reservation: Reservation | undefined): HeldAddress | undefined {
  if (!reservation?.held_for || !reservation.owner) return undefined;
  const { id, first, owner, held_for, held_macs = [] } = reservation;
  return { network, offset: first, owner, hosts: held_for, macs: held_macs, chargedTo: reservation.charged_to, id };
}

/** Returns all holds of a network. It scans all reservations, whereas the functions below use an index. */
export function heldIn(network: Network): HeldAddress[] {
  return holdsAmong(network, [...network.reservations.values()]);
}

export function heldAt(network: Network, offset: bigint): HeldAddress | undefined {
  return holdOf(network, network.reservationIndex.holdAt(offset));
}

/** The addresses of a network that are held for a host. */
export function heldFor(host: string, network: Network): HeldAddress[] {
  return holdsAmong(network, network.reservationIndex.holdsFor(host));
}

/** The held addresses of a VM in a network, on any host. */
export function heldOfVm(vmId: string, network: Network): HeldAddress[] {
  return holdsAmong(network, network.reservationIndex.holdsOfVm(vmId));
}

export function heldWithMac(mac: string, network: Network): HeldAddress[] {
  return holdsAmong(network, network.reservationIndex.holdsWithMac(mac));
}

function holdsAmong(network: Network, reservations: readonly Reservation[]): HeldAddress[] {
  return reservations.flatMap((reservation) => holdOf(network, reservation) ?? []);
}

/** Whether a reservation other than a hold includes an address, which may be held as well. */
export function isReservedByUser(network: Network, offset: bigint): boolean {
  return network.reservationIndex.at(offset).some(({ kind }) => kind !== 'hold');
}

/** Returns a reservation that includes an address. Holds and reservations of hosts' addresses are skipped: they end automatically. */
export function userReservationAt(network: Network, offset: bigint): Reservation | undefined {
  return network.reservationIndex.at(offset).find(({ kind }) => kind !== 'hold' && kind !== 'host');
}

/** Holds an address for exactly these hosts, or ends the hold if there are none. Pass an `id` to replace an existing hold. */
export function decideHold(
  {
    network,
    offset,
    owner,
    macs,
    chargedTo,
    id,
  }: Omit<HeldAddress, 'id' | 'hosts'> & { readonly id?: string | undefined },
  hosts: readonly string[],
  origin: Origin,
): PoolEvent[] {
  const range = network.ipAt(offset);
  const where = { network: network.id, ...network.vrfField };
  // Build the removal without looking up the reservation, because the same commit may have added it, and the network would not have it yet.
  const ended: PoolEvent[] =
    id === undefined
      ? []
      : [{ type: 'reservation_removed', ...where, reservation: id, range, reason: 'removed', ...origin }];
  if (hosts.length === 0) return ended;
  const added: PoolEvent = {
    type: 'reservation_added',
    ...where,
    reservation: newId('res', numbersFrom(`${range} ${id ?? ''} ${origin.at} ${origin.request_id}`)),
    range,
    ...holdFields(hosts),
    ...(macs.length > 0 && { held_macs: [...new Set(macs)] }),
    ...(chargedTo !== undefined && { charged_to: chargedTo }),
    vm_id: owner.vm_id,
    nic: owner.nic,
    ...origin,
  };
  return [...ended, added];
}
