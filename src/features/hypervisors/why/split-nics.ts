// Finds a NIC whose addresses have different MACs. The guest has only one of them, so DHCP and the VM's configuration miss an address.
import type { Realms } from '../../../core/engine/scope/realms.ts';
import { command, vrfFlagOf } from '../../../core/engine/wording/remedy.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import { isFixedAddress } from '../vms/replacer.ts';
import { brokenLink, type LinkFinding } from './finding.ts';

/**
 * Returns two addresses of one NIC that have different MACs. Addresses without a NIC name may well be separate NICs, so they count only
 * as a lone pair of an IPv4 and an IPv6 address that may be on one VLAN.
 *
 * @param all the allocations of one VM ID
 */
export function findSplitNic(realms: Realms, all: readonly LocatedAllocation[]): LocatedAllocation[] | undefined {
  const withMac = all.filter((located) => isFixedAddress(located) && macOf(located) !== undefined);
  if (withMac.length < 2) return undefined;

  const keyOf = ({ network, allocation: { nic, attributes } }: LocatedAllocation) =>
    JSON.stringify([realms.keyOf(network), attributes.host, nic]);
  for (const [first, ...others] of Map.groupBy(withMac, keyOf).values()) {
    const second = first && others.find((each) => macOf(each) !== macOf(first));
    if (!first || !second) continue;

    if (first.allocation.nic !== '' || (others.length === 1 && isDualStack(first, second))) return [first, second];
  }
  return undefined;
}

export function splitNicLink(realms: Realms, all: readonly LocatedAllocation[]): LinkFinding | undefined {
  const [first, second] = findSplitNic(realms, all) ?? [];
  if (!first || !second) return undefined;

  const describe = (located: LocatedAllocation) => `${ipOf(located)} has ${macOf(located) ?? ''}`;
  const edit = (wrong: LocatedAllocation, right: LocatedAllocation) =>
    command('allocation edit', ipOf(wrong), ...vrfFlagOf(wrong.network.vrf), '--mac', macOf(right) ?? '');
  return brokenLink(
    'split_nic',
    `${first.allocation.nic || 'The NIC'} has two MACs: ${describe(first)}, and ${describe(second)}`,
    `If the guest has the first, run ${edit(second, first)}. If it has the second, run ${edit(first, second)}. If it has both, give each NIC its own name`,
  );
}

function isDualStack({ network: a }: LocatedAllocation, { network: b }: LocatedAllocation): boolean {
  const vlans = new Set([a, b].flatMap(({ settings }) => settings.meta?.vlan ?? []));
  return a.cidr.family !== b.cidr.family && vlans.size < 2;
}

function macOf({ allocation }: LocatedAllocation): string | undefined {
  return allocation.attributes.mac;
}

function ipOf({ network, allocation }: LocatedAllocation): string {
  return network.ipAt(allocation.offset);
}
