// Keeps the addresses of a NIC together. Addresses with different MACs are different NICs, so a MAC that changes for only one would split it.
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import { decideUpdate } from '../pool/decide/update.ts';
import type { Origin, PoolEvent } from '../pool/events/events.ts';
import type { Core } from '../engine/core.ts';
import type { Scope } from '../engine/scope/scope.ts';
import { addressesWithId, vmsAmong } from '../engine/scope/vm-identity.ts';

/** Returns the other addresses of the same VM with the same VRF, NIC name, and MAC. */
export function othersOfNic(core: Core, scope: Scope, { network, allocation }: LocatedAllocation): LocatedAllocation[] {
  const { vm_id, attributes } = allocation;
  if (vm_id === '') return [];

  const isSelf = (each: LocatedAllocation) => each.network === network && each.allocation.offset === allocation.offset;
  const vms = vmsAmong(core.realms, addressesWithId(core, scope, vm_id, -Infinity));
  const vm = vms.find((each) => each.some(isSelf)) ?? [];

  return vm.filter((each) => {
    const other = each.allocation.attributes;
    if (isSelf(each) || !core.visibility.canSeeAllocation(scope, other)) return false;
    return (
      each.network.vrf === network.vrf &&
      withoutListSuffix(each.allocation.nic) === withoutListSuffix(allocation.nic) &&
      other.mac === attributes.mac
    );
  });
}

/**
 * Adds the events that give an allocation's new MAC to the other addresses of its NIC. A first MAC stays with its address, because
 * addresses without one may well belong to different NICs. A floating address belongs to no NIC for good, so it neither leads nor follows.
 *
 * @param events the change of the allocation
 */
export function withFollowingMac(
  events: PoolEvent[],
  others: readonly LocatedAllocation[],
  origin: Origin,
): PoolEvent[] {
  const [event] = events;
  if (event?.type !== 'ip_updated' || event.floating || typeof event.before?.mac !== 'string') return events;

  const change = { mac: event.mac ?? null };
  const followers = others.filter(({ allocation }) => !allocation.attributes.floating);
  return [...events, ...followers.flatMap((each) => decideUpdate(each.network, each.allocation, change, origin))];
}

/** The further addresses of a list, such as `eth0#1`, belong to `eth0`. */
function withoutListSuffix(nic: string): string {
  return nic.replace(/#\d+$/, '');
}
