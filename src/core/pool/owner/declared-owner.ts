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

/**
 * Resolves the owner in a hook's request to an existing NIC of the VM. A hook leaves a VM's first NIC unnamed and names the others after
 * their MACs, whereas a declaration of the VM chooses its own NIC names. So if no allocation exists under the hook's name, this returns the
 * declared NIC with the same MAC. For the unnamed NIC, it falls back to the first declared NIC, unless their MACs differ.
 *
 * @param mac the NIC's MAC, if the hook knows it
 */
export function ownerForHook(network: Network, requested: Owner, mac?: string): Owner {
  const owner = linkedOwner(network, requested);
  const { vm_id, nic } = owner;
  if (vm_id === '' || (nic !== '' && nic.toLowerCase() !== mac)) return owner;
  const spellings = spellingsOf(vm_id);
  if (spellings.every((each) => network.ofVm(each).length === 0) || network.byOwner(owner)) return owner;
  const declared = spellings
    .flatMap((each) => network.ofVm(each))
    .filter(
      ({ attributes }) =>
        (declaredPosition(attributes) ?? attributes.linked_uuid) !== undefined && !attributes.floating,
    )
    .sort((a, b) => (declaredPosition(a.attributes) ?? 0) - (declaredPosition(b.attributes) ?? 0));
  const [first] = declared;
  const isFirst = nic === '' && (mac === undefined || first?.attributes.mac === undefined);
  const found =
    declared.find(({ attributes }) => mac !== undefined && attributes.mac === mac) ?? (isFirst ? first : undefined);
  return found ? { vm_id: found.vm_id, nic: found.nic } : owner;
}
