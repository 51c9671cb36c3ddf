import type { Allocation } from '../../../core/pool/allocation/allocation.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { DeclaredNic } from './declaration.ts';
import { isOfNic, type Slot } from './slots.ts';
import { isSameAllocation, type VmNic } from './vm.ts';

// The primary NIC provides the VM's default route. The choice is stored as the mark `primary` in the metadata of the NIC's addresses, but
// only in the networks that are to provide the gateway.

/** Returns the position of the primary NIC, or -1. If an import or several VRFs have left marks on several NICs, the first wins. */
export function primaryIndexOf(nics: readonly VmNic[]): number {
  return nics.findIndex(({ addresses }) => addresses.some(isMarkedPrimary));
}

function isMarkedPrimary({ allocation }: LocatedAllocation): boolean {
  return allocation.attributes.meta?.primary === true;
}

/**
 * Whether the address of a slot is marked as primary after a declaration.
 *
 * @param slots all slots of the declaration
 * @param released the allocations that the declaration releases; a new address inherits the mark from one with the same NIC and family
 */
export function isPrimarySlot(slot: Slot, slots: readonly Slot[], released: readonly LocatedAllocation[]): boolean {
  const { nic } = slot;
  if (nic !== primaryNicOf(slots, released)) return false;
  if (nic.primaryNetworks) return nic.primaryNetworks.length === 0 || slot.isPreferred;
  const isReplaced = (old: LocatedAllocation) => slots.some(({ current }) => current && isSameAllocation(current, old));
  const vacantFamilies = released
    .filter((old) => isMarkedPrimary(old) && isOfNic(nic, old) && !isReplaced(old))
    .map(({ network }) => network.cidr.family);
  const isChosen = (each: Slot) => (each.current ? hasMark(each) : vacantFamilies.includes(each.network.cidr.family));
  return isChosen(slot) || !slots.some((other) => other.nic === nic && isChosen(other));
}

/** Whether a declaration removes the mark `primary` from an allocation that it does not list. */
export function losesPrimary({ nic: name, attributes }: Allocation, nics: readonly DeclaredNic[]): boolean {
  if (!attributes.meta?.primary) return false;
  return nics.some((nic) => nic.primary === true || (nic.primary === false && nic.name === name));
}

function primaryNicOf(slots: readonly Slot[], released: readonly LocatedAllocation[]): DeclaredNic | undefined {
  const eligible = slots.filter(({ nic }) => nic.primary !== false);
  const lost = released.find(isMarkedPrimary);
  const hadMark = ({ nic }: Slot) => lost !== undefined && isOfNic(nic, lost);
  return (eligible.find(({ nic }) => nic.primary) ?? eligible.find(hasMark) ?? eligible.find(hadMark))?.nic;
}

function hasMark({ current }: Slot): boolean {
  return current !== undefined && isMarkedPrimary(current);
}
