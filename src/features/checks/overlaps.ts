import { compareCidrs, contains } from '../../base/net/cidr.ts';
import type { Network } from '../../core/pool/network/network.ts';
import { isScattered } from '../../core/pool/network/scattered.ts';
import { type CheckFinding, findingOf, subjectOf } from './finding.ts';

/**
 * Finds networks that overlap a network of another VRF. Related VRFs may be joined one day, by a VPN, a peering, or a merger, and
 * overlapping networks then cannot reach each other.
 *
 * @param networks the networks of related VRFs, sorted with {@link byAddress}
 * @returns undefined for each step without a finding
 */
export function* checkOverlaps(networks: readonly Network[]): Generator<CheckFinding | undefined, void, void> {
  /** A stack of nested networks. Each contains the next, so they belong to different VRFs. */
  const around: Network[] = [];
  for (const network of networks) {
    if (isScattered(network.cidr, network.settings)) continue; // its CIDR says nothing about its addresses
    while (around.length > 0 && !contains(around.at(-1)?.cidr ?? network.cidr, network.cidr)) around.pop();
    const other = around.at(-1);
    around.push(network);
    yield other && overlapOf(network, other);
  }
}

function overlapOf(network: Network, other: Network): CheckFinding {
  const where = ({ cidrText, vrf }: Network) => `${cidrText} in the VRF ${vrf}`;
  const problem = `${where(network)} overlaps ${where(other)}: the VRFs cannot be joined`;
  return findingOf('overlap', [subjectOf(network), subjectOf(other)], problem, [
    'Renumber one of them, unless the VRFs stay apart',
    `ippool search ${network.cidrText}`,
  ]);
}

export function byAddress(a: Network, b: Network): number {
  return compareCidrs(a.cidr, b.cidr);
}
