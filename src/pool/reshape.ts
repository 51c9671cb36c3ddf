import type { Cidr } from '../net/cidr.ts';
import { lastAddress } from '../net/cidr.ts';
import { Allocation, ownerKey, ownerOf } from './allocation.ts';
import { AllocationIds } from './derived-id.ts';
import { Assignable } from './space/assignable.ts';
import type { CoolingSpan } from './space/cooling-span.ts';
import type { LocatedAllocation } from './located-allocation.ts';
import type { Network } from './network.ts';
import { cursorAt, regionsOf } from './space/network-pools.ts';
import { foldVm } from './uuid.ts';

/** A network that takes the place of another one, or of a part of it. */
export interface Part {
  readonly cidr: Cidr;
  readonly gateway: bigint | undefined;
}

/**
 * Allocations that have no place in networks that take the place of theirs: they would lie in two of them, or have the network,
 * broadcast, or gateway address of one.
 *
 * @param parts in the order of their addresses
 * @param limit how many at most
 */
export function misplacedIn(network: Network, parts: readonly Part[], limit: number): Allocation[] {
  const spaces = parts.map(({ cidr, gateway }) => {
    return new Assignable(cidr, gateway, { excluded: [] }, [], network.origin);
  });
  const misplaced: Allocation[] = [];
  let at = 0;
  for (const allocation of network.allocations()) {
    if (misplaced.length >= limit) break;
    const { offset: first, last, attributes } = allocation;
    while (first > (spaces[at]?.space.last ?? first)) at++;
    if (!spaces[at]?.isForHosts({ first, last }, attributes.prefix_length !== undefined)) misplaced.push(allocation);
  }
  return misplaced;
}

/** How many addresses are allocated in a block of a network; exact up to 2^53. */
export function countAllocated(network: Network, block: Cidr): number {
  const last = lastAddress(block) - network.origin;
  let count = 0n;
  for (const allocation of network.allocations(block.base - network.origin)) {
    if (allocation.offset > last) break;
    count += allocation.size;
  }
  return Number(count);
}

/** An allocation whose owner has one in another of these networks, too. */
export function findSharedOwner(networks: readonly Network[]): LocatedAllocation | undefined {
  const owners = new Map<string, Network>();
  for (const network of networks) {
    for (const allocation of network.allocations()) {
      const key = ownerKey({ ...ownerOf(allocation), vm_id: foldVm(allocation.vm_id) });
      if (key === undefined) continue;
      if ((owners.get(key) ?? network) !== network) return { network, allocation };
      owners.set(key, network);
    }
  }
  return undefined;
}

/** Moves what is at the addresses of a network to the networks that have these addresses now. */
export function moveContents(from: Network, parts: readonly Network[]): void {
  const ids = new AllocationIds();
  for (const to of parts) {
    const [first, last] = [to.cidr.base - from.origin, lastAddress(to.cidr) - from.origin];
    const shift = from.origin - to.origin;
    for (const reservation of from.reservations.values()) {
      if (reservation.first < first || reservation.last > last) continue;
      to.reserve({ ...reservation, first: reservation.first + shift, last: reservation.last + shift });
    }
    // A range that two networks have a part of can no longer be returned to its owner.
    const cool = (cooling: CoolingSpan, isSuperseded: boolean) => {
      const [begin, end] = [max(cooling.offset, first), min(cooling.last, last)];
      if (begin > end) return;
      const isWhole = begin === cooling.offset && end === cooling.last;
      to.cool({ ...cooling, offset: begin + shift, last: end + shift }, isSuperseded || !isWhole);
    };
    for (const cooling of from.cooldown.coolingOnly()) cool(cooling, true);
    for (const cooling of from.cooldown.returnable()) cool(cooling, false);
    for (const allocation of from.allocations(first)) {
      if (allocation.offset > last) break;
      from.remove(allocation);
      const { offset, allocated_at, attributes } = allocation;
      // Clients know it by an id that may be derived from its former VRF.
      const storedId = to.vrf === from.vrf ? allocation.storedId : ids.of({ network: from, allocation });
      to.put(new Allocation(allocation, offset + shift, allocation.last + shift, allocated_at, attributes, storedId));
    }
    for (const { cursor } of regionsOf(from)) {
      if (cursor.last === undefined || cursor.last < first || cursor.last > last) continue;
      cursorAt(to, cursor.last + shift).last = cursor.last + shift;
    }
  }
}

const max = (a: bigint, b: bigint) => (a > b ? a : b);
const min = (a: bigint, b: bigint) => (a < b ? a : b);
