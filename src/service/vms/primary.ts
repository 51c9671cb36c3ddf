import type { Allocation } from '../../pool/allocation.ts';
import type { LocatedAllocation } from '../../pool/located-allocation.ts';
import type { DeclaredNic } from './declaration.ts';
import type { Slot } from './slots.ts';
import type { VmNic } from './vm.ts';

// The primary NIC of a VM has its default route. The mark `primary` is stored on those of its addresses whose networks give the gateway.

/** The position of the primary NIC, or -1. The first one wins if an import or several VRFs have left marks on more. */
export function primaryIndexOf(nics: readonly VmNic[]): number {
  return nics.findIndex(({ addresses }) => addresses.some(isMarkedPrimary));
}

function isMarkedPrimary({ allocation }: LocatedAllocation): boolean {
  return allocation.attributes.meta?.primary === true;
}

/**
 * Whether the address of a slot has the mark after a declaration.
 *
 * @param slots all slots of the declaration
 * @param released what it releases: a NIC that moves to another network stays primary
 */
export function isPrimarySlot(slot: Slot, slots: readonly Slot[], released: readonly LocatedAllocation[]): boolean {
  const { nic } = slot;
  if (nic !== primaryNicOf(slots, released)) return false;
  if (nic.primaryNetworks) return nic.primaryNetworks.length === 0 || slot.isPreferred;
  return hasMark(slot) || !slots.some((other) => other.nic === nic && hasMark(other));
}

/** Whether a declaration takes the mark from an allocation that it does not list. */
export function losesPrimary({ nic: name, attributes }: Allocation, nics: readonly DeclaredNic[]): boolean {
  if (!attributes.meta?.primary) return false;
  return nics.some((nic) => nic.primary === true || (nic.primary === false && nic.name === name));
}

function primaryNicOf(slots: readonly Slot[], released: readonly LocatedAllocation[]): DeclaredNic | undefined {
  const eligible = slots.filter(({ nic }) => nic.primary !== false);
  const lost = released.find(isMarkedPrimary)?.allocation;
  const hadMark = ({ nic }: Slot) =>
    nic.name === lost?.nic || (nic.mac !== undefined && nic.mac === lost?.attributes.mac);
  return (eligible.find(({ nic }) => nic.primary) ?? eligible.find(hasMark) ?? eligible.find(hadMark))?.nic;
}

function hasMark({ current }: Slot): boolean {
  return current !== undefined && isMarkedPrimary(current);
}
