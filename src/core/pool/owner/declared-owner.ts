import { type Allocation, ownerOf } from '../allocation/allocation.ts';
import { declaredPosition } from '../allocation/declaration.ts';
import type { Owner } from '../events/events.ts';
import type { Network } from '../network/network.ts';
import { spellingsOf, storedOwner } from './normalize.ts';

/**
 * Like {@link storedOwner}, but if `owner.vm_id` is the UUID of a linked domain (see {@link ./link.ts}), first replaces it with the ID of
 * the linked VM.
 */
export function linkedOwner(network: Network, owner: Owner): Owner {
  const linked = network.linkedTo(owner.vm_id)[0];
  return storedOwner(network, linked ? { ...owner, vm_id: linked.vm_id } : owner);
}

/** Returns the owner of a saved response. A response without a NIC name stands for the VM's first declared NIC, if there is no unnamed one. */
export function ownerForHook(network: Network, requested: Owner): Owner {
  const owner = linkedOwner(network, requested);
  if (owner.vm_id === '' || owner.nic !== '' || network.byOwner(owner)) return owner;
  const first = firstDeclaredOf(allocationsOfVm(network, owner.vm_id));
  return first ? ownerOf(first) : owner;
}

/** Returns a VM's allocations in a network, under any spelling of its ID. */
export function allocationsOfVm(network: Network, vmId: string): Allocation[] {
  return spellingsOf(vmId).flatMap((each) => network.ofVm(each));
}

/** Returns the allocation of the first NIC that a declaration or an agent has listed. */
export function firstDeclaredOf(own: readonly Allocation[]): Allocation | undefined {
  return own
    .filter(
      ({ attributes }) =>
        (declaredPosition(attributes) ?? attributes.linked_uuid) !== undefined && !attributes.floating,
    )
    .sort((a, b) => (declaredPosition(a.attributes) ?? 0) - (declaredPosition(b.attributes) ?? 0))[0];
}
