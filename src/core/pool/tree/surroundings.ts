import { type Cidr, contains } from '../../../base/net/cidr.ts';
import type { AddressSpace } from '../address-space.ts';
import type { Network } from '../network/network.ts';
import type { Container } from './container.ts';

/** The pool, together with the blocks that providers report in use. Plans and recommendations must respect both. */
export interface PlanSurroundings {
  readonly pool: AddressSpace;
  /** The blocks in a CIDR that are observed in use. */
  readonly findOccupied: (vrf: string, cidr: Cidr) => readonly Cidr[];
}

/**
 * Finds room for new networks during one report. It remembers its answers, because a search visits every occupied block of a container,
 * and a report asks for each network that is nearly full.
 */
export class RoomFinder {
  readonly #found = new Map<string, Cidr | undefined>();

  /** Returns the CIDR that a new network would get in a container, or undefined if there is no room. */
  find({ pool, findOccupied }: PlanSurroundings, container: Container, prefixLength: number): Cidr | undefined {
    const key = `${container.id} ${prefixLength}`;
    if (this.#found.has(key)) return this.#found.get(key);
    const free = pool.tree.free(container);
    const occupied = findOccupied(container.vrf, container.cidr);
    const room = free.without(occupied, () => free.choose(prefixLength, 'best', () => 0));
    this.#found.set(key, room);
    return room;
  }
}

/**
 * Whether growing a network to `larger` would add addresses that are in use. An observed subnet that contains the network is taken to be
 * the network's own subnet, and is ignored.
 */
export function growsIntoOccupied({ findOccupied }: PlanSurroundings, { vrf, cidr }: Network, larger: Cidr): boolean {
  return findOccupied(vrf, larger).some((block) => !contains(cidr, block) && !contains(block, cidr));
}
