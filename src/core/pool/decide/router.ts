// A gateway cannot be allocated. If a router was recorded as a VM or a device, the change of the gateway turns it into a reservation.
import { type Cidr, contains } from '../../../base/net/cidr.ts';
import { routerReasonOf } from '../../../base/remedy.ts';
import type { Allocation } from '../allocation/allocation.ts';
import { AllocationIds } from '../allocation/allocation-id.ts';
import type { Origin, PoolEvent, ReservationAdded } from '../events/events.ts';
import type { Network } from '../network/network.ts';
import { withKind } from '../reservation/reservation-kind.ts';
import { decideRelease } from './release.ts';

/** Returns the allocation that consists of exactly the new gateway address, if it has this ID. */
export function findRouter(
  network: Network,
  cidr: Cidr,
  gateway: bigint | undefined,
  id: string | undefined,
): Allocation | undefined {
  if (gateway === undefined || id === undefined) return undefined;
  const address = { family: cidr.family, value: gateway };
  const isInside = contains(cidr, address) && contains(network.cidr, address);
  const allocation = isInside ? network.byOffset(gateway - network.origin) : undefined;
  return allocation?.size === 1n && new AllocationIds().of({ network, allocation }) === id ? allocation : undefined;
}

/**
 * Releases a router's allocation, and keeps its name in a reservation, unless a user has already reserved the address.
 *
 * @param id the ID of the new reservation
 */
export function decideRouterReservation(network: Network, router: Allocation, id: string, origin: Origin): PoolEvent[] {
  const { offset, vm_id, attributes } = router;
  const released = decideRelease(network, router, 'released', origin);
  const others = [...network.reservationIndex.overlapping({ first: offset, last: offset })];
  if (others.some(({ kind }) => kind !== 'host' && kind !== 'hold')) return released;

  const { hostname = '', description = '' } = attributes;
  const ip = network.ipAt(offset);
  const reservation = withKind<ReservationAdded>('user', {
    type: 'reservation_added',
    network: network.id,
    ...network.vrfField,
    reservation: id,
    range: ip,
    reason: routerReasonOf({ ip, vm_id, hostname, description }),
    // Only a reservation for the router's VM may overlap an agent's hold for that VM.
    ...(vm_id !== '' && { vm_id, nic: '' }),
    ...origin,
  });
  return [...released, reservation];
}
