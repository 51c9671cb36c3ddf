import type { Allocation } from '../../../core/pool/allocation/allocation.ts';
import { declaredPosition } from '../../../core/pool/allocation/declaration.ts';
import type { Owner } from '../../../core/pool/events/events.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import { newNicName, nicNumberOf } from '../../../core/pool/owner/nic-name.ts';
import { storedOwner } from '../../../core/pool/owner/normalize.ts';
import { heldOfVm } from '../holds/held-addresses.ts';
import type { DeclaredNic } from '../vms/declaration.ts';
import type { LocalRequest, ReportedDomain, ResolvedNic } from './domain.ts';
import type { DomainVm } from './domain-vm.ts';

/** The NIC names under which to look for a VM's sticky addresses, which can only be found by NIC name. An agent reports at most 16 NICs. */
const USUAL_NAMES: readonly string[] = Array.from({ length: 16 }, (_, number) => `eth${number}`);

/**
 * Names the NICs that an agent reports. Each NIC gets the first of these names that applies:
 *
 * 1. The name that the pool has for its MAC, or for the static address that links it. In a linked VM, this may even be empty, so that a
 *    repeated import finds the NIC.
 * 2. The name of a NIC in the same network that has no MAC, or whose MAC the VM has lost, unless an address was entered for this MAC.
 * 3. The requested name, or the name under which an address is held for its MAC. A held address returns to the NIC with that name.
 * 4. The name under which the VM had an address in the NIC's networks, while that address is sticky.
 * 5. A new name.
 */
export function nameNics(
  domain: ReportedDomain,
  { allocations: all, joining, claims, entered }: DomainVm,
  reason: LocalRequest['reason'],
): DeclaredNic[] {
  const isComplete = domain.listsAllNics;
  const nics = domain.nics.map((nic) => ({ ...nic, name: nic.name ?? heldNameOf(nic, domain.id) }));
  const stillUsed = reason === 'attach' ? heldNamesOf(domain) : [];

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
  const isRequested = ({ ips }: ResolvedNic, located: LocatedAllocation) =>
    joining.includes(located) && ips?.includes(located.network.ipAt(located.allocation.offset)) === true;
  const byMac = nics.map(
    (nic, index) =>
      kept[index] ??
      take(({ allocation }) => allocation.attributes.mac === nic.mac) ??
      take((located) => isRequested(nic, located)),
  );

  const isFree = (name: string) =>
    !used.has(name) && ![...all, ...entered].some(({ allocation }) => allocation.nic === name);
  const wished: (string | undefined)[] = nics.map(({ name }) => name);
  for (const [index, nic] of nics.entries()) {
    if (byMac[index]) continue;
    const isOpen = (name: string) => isFree(name) && !wished.includes(name) && !stillUsed.includes(name);
    wished[index] ??= USUAL_NAMES.find((name) => hasSticky(nic, { vm_id: domain.id, nic: name }) && isOpen(name));
  }

  return nics.map(({ resolved, ...nic }, index) => {
    const wish = wished[index];
    const claimed = claims.filter(({ mac }) => mac === nic.mac);
    const known =
      byMac[index] ??
      take(({ network, allocation }) => {
        return (
          claimed.length === 0 && resolved.includes(network) && (isComplete || allocation.attributes.mac === undefined)
        );
      });

    const wishes = wished.slice(index + 1);
    const spare = newNicName((name) => !isFree(name) || wishes.includes(name) || stillUsed.includes(name));
    const name = known?.nic ?? (wish !== undefined && isFree(wish) ? wish : spare);
    used.add(name);

    const former = known ? declaredPosition(known.attributes) : nicNumberOf(name);
    const position = isComplete ? index : (former ?? nicNumberOf(spare));
    return { ...nic, name, position, claims: claimed };
  });
}

function hasSticky({ resolved }: ResolvedNic, owner: Owner): boolean {
  return resolved.some((network) => network.released?.of(storedOwner(network, owner)) !== undefined);
}

function heldNameOf({ mac, resolved }: ResolvedNic, vmId: string): string | undefined {
  return resolved
    .flatMap((network) => heldOfVm(vmId, network))
    .find(({ macs, owner }) => macs.includes(mac) && owner.nic !== '' && !owner.nic.includes('#'))?.owner.nic;
}

/** Returns the names of released NICs that a running guest may still have. A new NIC must not get their addresses. */
function heldNamesOf({ id, local }: ReportedDomain): string[] {
  const holds = local.served.all.flatMap((network) => heldOfVm(id, network));
  return holds.filter(({ macs }) => macs.length > 0).map(({ owner }) => owner.nic);
}

/**
 * Returns the allocation that a user entered with this NIC's MAC. Undefined if its NIC name is also used with another MAC in one of the
 * NIC's networks.
 */
function enteredAs({ mac, resolved }: ResolvedNic, entered: readonly LocatedAllocation[]): Allocation | undefined {
  const near = entered.filter(({ network }) => resolved.includes(network)).map(({ allocation }) => allocation);
  const own = near.find(({ size, attributes }) => attributes.mac === mac && size === 1n && !attributes.floating);
  return near.some(({ nic, attributes }) => nic === own?.nic && (attributes.mac ?? mac) !== mac) ? undefined : own;
}
