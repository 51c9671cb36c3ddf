import { markOf } from '../../own-labels.ts';
import type { Allocation } from '../allocation/allocation.ts';
import { declaredPosition } from '../allocation/declaration.ts';
import type { Attributes } from '../events/events.ts';
import { isSameVm } from './normalize.ts';

/*
 * Users give a VM any ID, but hypervisors know it by the UUID of its domain. A link adds that UUID to the VM's allocations:
 *
 *     vm_id        web1         the owner, as in imports, declarations, reservations, and the history
 *     linked_uuid  6f1c…        the guest ID, as in the requests of agents, in feeds, and in holds
 *
 * To a host, the start of a link looks like an allocation, and its end like a release. features/hypervisors/hosts/linking.ts decides when to link.
 * Code about hosts and holds must read {@link guestIdOf} instead of `vm_id`.
 */

/** The ID by which hosts know the VM of an allocation. */
export function guestIdOf({ vm_id, attributes }: Allocation): string {
  return attributes.linked_uuid ?? vm_id;
}

export function isOfGuest(allocation: Allocation, guestId: string): boolean {
  return isSameVm(guestIdOf(allocation), guestId);
}

/**
 * Whether a linked address stays allocated when its domain or NIC is deleted. It does if a user entered or declared it, and not if only an
 * agent added it.
 */
export function outlivesDomain(attributes: Attributes): boolean {
  if (attributes.linked_uuid === undefined) return false;
  return !markOf(attributes.meta, 'addedByAgent') || declaredPosition(attributes) !== undefined;
}
