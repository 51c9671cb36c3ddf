import type { AddressSpace } from '../../../core/pool/address-space.ts';
import type { Allocation } from '../../../core/pool/allocation/allocation.ts';
import type { Network } from '../../../core/pool/network/network.ts';

/** The value of {@link Spot.tenure} for an unallocated address. */
export const UNOWNED = 'none';
/** The value of {@link Spot.tenure} for an address that is held for a host, or is a host's own address. */
export const KEPT_FOR_HOST = 'host';

/** An address, with what ippool knows about its use. */
export interface Spot {
  readonly network: Network;
  readonly offset: bigint;
  readonly allocation: Allocation | undefined;
  /**
   * Identifies the current period of ownership, and is stored with each sighting. It changes when another device becomes entitled to
   * the address, but not when a VM migrates.
   */
  readonly tenure: string;
}

export function findSpot(pool: AddressSpace, vrf: string, ip: string): Spot | undefined {
  // oxlint-disable-next-line ippool/no-unfiltered-lookup -- a report is limited to its host's networks, and drift is filtered when it is shown
  const [network] = pool.networksAt(ip, vrf);
  const offset = network?.offsetOf(ip);
  return network && offset !== undefined ? spotAt(network, offset) : undefined;
}

export function spotAt(network: Network, offset: bigint): Spot {
  const allocation = network.byOffset(offset);
  if (allocation) {
    const { allocated_at, attributes, vm_id } = allocation;
    const user = attributes.floating ? vm_id : (attributes.mac ?? vm_id);
    return { network, offset, allocation, tenure: `${allocated_at} ${user}` };
  }
  const reservation = network.assignable.reservedAt(offset)?.reservation;
  const isKeptForHost = reservation?.kind === 'hold' || reservation?.kind === 'host';
  return { network, offset, allocation, tenure: isKeptForHost ? KEPT_FOR_HOST : UNOWNED };
}

/** Whether ippool's records explain why this MAC answers at the address. */
export function isExpected(pool: AddressSpace, { allocation, tenure }: Spot, mac: string): boolean {
  if (!allocation) return tenure !== UNOWNED;
  const { vm_id, size, attributes } = allocation;
  if ((attributes.mac ?? mac) === mac || attributes.floating || size > 1n) return true;
  // Accept the MAC of any other NIC of the same VM, because Linux answers for all of its addresses on each of its NICs.
  return vm_id !== '' && pool.ofVm(vm_id).some((other) => other.allocation.attributes.mac === mac);
}

/** Whether an address is allocated, or could be allocated. An excluded or reserved address is not managed: any device may use it. */
export function isManaged({ network, offset, allocation }: Spot): boolean {
  return allocation !== undefined || network.assignable.unassignableAt(offset) === undefined;
}

/**
 * Whether an address outside the network's ranges is kept for its previous owner (sticky). Sightings of other devices at the address
 * must not expire during that time.
 */
export function awaitsReturn({ network, offset }: Spot): boolean {
  const span = { first: offset, last: offset };
  return network.released?.sticky.endIn(span) !== undefined && !network.assignable.isInRanges(span);
}
