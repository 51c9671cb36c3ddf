import type { Owner } from '../events/events.ts';
import type { Network } from '../network/network.ts';
import { canonicalHost } from '../../../base/net/host-name.ts';
import { foldVm, isUuid } from '../../../base/uuid.ts';

// Compares VM IDs and host names that are spelled differently but mean the same. Events and responses keep the first request's spelling.

/**
 * Returns the equivalent spellings of a VM ID, with the given spelling first. UUIDs are case-insensitive (RFC 9562, section 4). New
 * owners are stored in all lower or all upper case; mixed-case UUIDs occur only in data from earlier releases.
 */
export function spellingsOf(vm_id: string): readonly string[] {
  const spellings = [vm_id];
  if (!isUuid(vm_id)) return spellings;
  for (const other of [vm_id.toLowerCase(), vm_id.toUpperCase()]) if (!spellings.includes(other)) spellings.push(other);
  return spellings;
}

/** Like {@link foldVm}, but leaves a mixed-case UUID unchanged, because an owner may be stored under that exact spelling. */
export function foldCapitals(vm_id: string): string {
  return isUuid(vm_id) && vm_id === vm_id.toUpperCase() ? vm_id.toLowerCase() : vm_id;
}

/** Whether two IDs refer to the same VM. */
export function isSameVm(a: string, b: string): boolean {
  return a === b || (isUuid(a) && a.toLowerCase() === b.toLowerCase());
}

/**
 * Returns the owner with its UUID spelled as the network already stores it, so that a different case does not create a second owner. The
 * spelling comes from the owner's allocation, its reservation, its previous address, or another NIC of the VM. An unknown owner is
 * returned unchanged, except that a mixed-case UUID becomes lower case.
 */
export function storedOwner(network: Network, owner: Owner): Owner {
  if (!isUuid(owner.vm_id)) return owner;
  const spelled = spellingsOf(owner.vm_id).map((vm_id) => (vm_id === owner.vm_id ? owner : { ...owner, vm_id }));
  const known =
    spelled.find((one) => network.byOwner(one)) ??
    spelled.find((one) => network.assignable.reservedFor(one).length > 0) ??
    spelled.find((one) => network.released?.of(one)) ??
    spelled.find(({ vm_id }) => network.ofVm(vm_id).length > 0);
  return known ?? (spelled.length > 2 ? { ...owner, vm_id: foldVm(owner.vm_id) } : owner);
}

/** Whether two host names are equal, ignoring case (RFC 4343) and a trailing dot. */
export function isSameHost(a: string | undefined, b: string): boolean {
  return a !== undefined && canonicalHost(a) === canonicalHost(b);
}
