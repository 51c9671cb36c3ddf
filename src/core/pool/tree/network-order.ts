import { compareVrfs } from '../../../base/net/vrf.ts';
import type { Block } from './tree.ts';

/**
 * The sort order of lists and exports: by VRF (`default` first), IPv4 before IPv6, by address, the largest first, and a container before
 * a network with the same CIDR.
 */
export function byPosition(a: Block, b: Block): number {
  if (a.vrf !== b.vrf) return compareVrfs(a.vrf, b.vrf);
  if (a.cidr.family !== b.cidr.family) return a.cidr.family - b.cidr.family;
  if (a.cidr.base === b.cidr.base) return a.cidr.prefixLength - b.cidr.prefixLength || a.kind.localeCompare(b.kind);
  return a.cidr.base < b.cidr.base ? -1 : 1;
}
