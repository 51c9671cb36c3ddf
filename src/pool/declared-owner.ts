import { declaredPosition } from './declaration.ts';
import type { Owner } from './events.ts';
import type { Network } from './network.ts';
import { spellingsOf, storedOwner } from './normalize.ts';

/** As {@link storedOwner}, but the UUID of a linked domain stands for its VM. */
export function linkedOwner(network: Network, owner: Owner): Owner {
  const linked = network.linkedTo(owner.vm_id)[0];
  return storedOwner(network, linked ? { ...owner, vm_id: linked.vm_id } : owner);
}

/**
 * The owner that a hook means. A hook leaves a VM's first NIC unnamed, and names the others after their MACs, but a declaration gives
 * them names of its own. So a NIC that has no allocation under the hook's name is the declared one with its MAC, or the first one.
 *
 * @param mac that of the NIC, if the hook knows it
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
