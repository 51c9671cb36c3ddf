import type { Allocation } from '../../pool/allocation.ts';
import { declaredPosition } from '../../pool/declaration.ts';
import type { LocatedAllocation } from '../../pool/located-allocation.ts';
import type { Network } from '../../pool/network.ts';
import { heldOfVm } from '../holds/held-addresses.ts';
import type { DeclaredNic } from '../vms/declaration.ts';

/** A NIC as a hypervisor knows it: by its MAC. */
export interface LocalNic {
  readonly mac: string;
  readonly networks: readonly string[];
  readonly vrf?: string | undefined;
  /** For a NIC that is new, if the VM does not use this name yet. */
  readonly name?: string | undefined;
  readonly ips?: readonly string[] | undefined;
}

/** A NIC with the networks that it names. */
export type ResolvedNic = LocalNic & { readonly resolved: readonly Network[] };

/** Lets a NIC ask for the name under which an address is held for its MAC, so that it gets that address back instead of another NIC. */
export function withHeldName(nic: ResolvedNic, vmId: string): ResolvedNic {
  const held = nic.resolved
    .flatMap((network) => heldOfVm(vmId, network))
    .find(({ macs, owner }) => macs.includes(nic.mac) && owner.nic !== '' && !owner.nic.includes('#'));
  return held ? { ...nic, name: nic.name ?? held.owner.nic } : nic;
}

/**
 * Names the NICs. One that the pool knows by its MAC keeps its name. Any other takes the place of a NIC in the same network that
 * has no MAC, or whose MAC the VM has lost; or else it gets the first free name.
 *
 * @param isComplete whether the VM has no other NICs in these networks
 * @param entered all allocations of a linked VM. Their NICs keep any name, even an empty one, so that a repeated import finds them
 */
export function named(
  nics: readonly ResolvedNic[],
  all: readonly LocatedAllocation[],
  isComplete: boolean,
  entered: readonly LocatedAllocation[] = [],
): DeclaredNic[] {
  const fixed = all.filter(({ allocation: { nic, size, attributes } }) => {
    return (nic !== '' || entered.length > 0) && !nic.includes('#') && size === 1n && !attributes.floating;
  });
  const used = new Set<string>();
  const take = (matches: (located: LocatedAllocation) => boolean) => {
    const found = fixed.find((located) => !used.has(located.allocation.nic) && matches(located))?.allocation;
    if (found) used.add(found.nic);
    return found;
  };
  const kept = nics.map((nic) => enteredAs(nic, entered));
  for (const allocation of kept) if (allocation) used.add(allocation.nic);
  const byMac = nics.map(
    ({ mac }, index) => kept[index] ?? take(({ allocation }) => allocation.attributes.mac === mac),
  );
  const isFree = (name: string) =>
    !used.has(name) && ![...all, ...entered].some(({ allocation }) => allocation.nic === name);
  return nics.map(({ resolved, name: wish, ...nic }, index) => {
    const known =
      byMac[index] ??
      take(({ network, allocation }) => {
        return resolved.includes(network) && (isComplete || allocation.attributes.mac === undefined);
      });
    const isSpare = (name: string) => isFree(name) && !nics.slice(index + 1).some((later) => later.name === name);
    let number = 0;
    while (!isSpare(`eth${number}`)) number++;
    const name = known?.nic ?? (wish !== undefined && isFree(wish) ? wish : `eth${number}`);
    used.add(name);
    const former = known ? declaredPosition(known.attributes) : numberIn(name);
    const position = isComplete ? index : (former ?? number);
    return { ...nic, name, position };
  });
}

function numberIn(name: string): number | undefined {
  return /^eth\d\d?$/.test(name) ? Number(name.slice('eth'.length)) : undefined;
}

/** The address that has the MAC of a NIC, unless another NIC has the same name in one of its networks. */
function enteredAs({ mac, resolved }: ResolvedNic, entered: readonly LocatedAllocation[]): Allocation | undefined {
  const near = entered.filter(({ network }) => resolved.includes(network)).map(({ allocation }) => allocation);
  const own = near.find(({ size, attributes }) => attributes.mac === mac && size === 1n && !attributes.floating);
  return near.some(({ nic, attributes }) => nic === own?.nic && (attributes.mac ?? mac) !== mac) ? undefined : own;
}
