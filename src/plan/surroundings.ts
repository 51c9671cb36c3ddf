import { type Cidr, contains } from '../net/cidr.ts';
import type { AddressSpace } from '../pool/address-space.ts';
import type { Network } from '../pool/network/network.ts';
import type { Container } from '../pool/tree/container.ts';

/** The pool, together with the blocks that providers report in use. Plans and recommendations must respect both. */
export interface PlanSurroundings {
  readonly pool: AddressSpace;
  /** The blocks in a CIDR that are observed in use. */
  readonly findOccupied: (vrf: string, cidr: Cidr) => readonly Cidr[];
}

/** Returns the CIDR that a new network would get in a container, or undefined if there is no room. */
export function findRoom(
  { pool, findOccupied }: PlanSurroundings,
  container: Container,
  prefixLength: number,
): Cidr | undefined {
  const free = pool.tree.free(container);
  return free.without(findOccupied(container.vrf, container.cidr), () => free.choose(prefixLength, 'best', () => 0));
}

/**
 * Whether growing a network to `larger` would add addresses that are in use. An observed subnet that contains the network is taken to be
 * the network's own subnet, and is ignored.
 */
export function growsIntoOccupied({ findOccupied }: PlanSurroundings, { vrf, cidr }: Network, larger: Cidr): boolean {
  return findOccupied(vrf, larger).some((block) => !contains(cidr, block) && !contains(block, cidr));
}
