import { PoolError } from '../../../base/errors.ts';
import type { Allocation } from '../allocation/allocation.ts';
import type { Network } from '../network/network.ts';
import { isSameVm } from '../owner/normalize.ts';

/** A MAC and the VM that uses it. */
interface OwnedMac {
  readonly vm_id: string;
  readonly mac?: string | undefined;
  readonly floating?: boolean | undefined;
  readonly linked_uuid?: string | undefined;
}

/**
 * Returns an allocation of another VM in the network that has the same MAC. The addresses of one VM may share a MAC, and allocations
 * without a VM never conflict.
 */
export function findSameMac(network: Network, { vm_id, mac }: OwnedMac): Allocation | undefined {
  if (mac === undefined || vm_id === '') return undefined;
  return network.byMac(mac).find((other) => other.vm_id !== '' && !isSameVm(other.vm_id, vm_id));
}

/**
 * Like {@link findSameMac}, but ignores `moving`, the allocation that is being transferred to the VM. Floating addresses may also share a
 * MAC, because the addresses of a VRRP group have the same MAC and fail over one at a time. The addresses that a linked domain has under
 * its UUID do not conflict either, because they are the same guest's.
 */
export function findConflictingMac(
  network: Network,
  { vm_id, mac, floating, linked_uuid = vm_id }: OwnedMac,
  moving?: Allocation,
): Allocation | undefined {
  if (mac === undefined || vm_id === '') return undefined;
  return network.byMac(mac).find((other) => {
    if (other.offset === moving?.offset || (floating && other.attributes.floating)) return false;
    return other.vm_id !== '' && !isSameVm(other.vm_id, vm_id) && !isSameVm(other.vm_id, linked_uuid);
  });
}

/**
 * Refuses the MAC of another VM in a network that sets `unique_mac`.
 *
 * @param moving the allocation that the VM takes over
 * @throws PoolError `mac_taken`; `conflict` if a request in flight is giving the MAC to another VM
 */
export function refuseSameMac(network: Network, owned: OwnedMac, moving?: Allocation): void {
  const { vm_id, mac } = owned;
  if (!network.settings.unique_mac || mac === undefined || vm_id === '') return;
  const other = findConflictingMac(network, owned, moving);
  if (other) {
    const ip = network.ipAt(other.offset);
    const text = `mac ${mac} is already used by ${other.vm_id} (${ip}), and network ${network.id} requires unique MACs: use another MAC`;
    throw new PoolError('mac_taken', text, { field: 'mac', mac, network: network.id, ip, vm_id: other.vm_id });
  }
  const pending = network.pendingMacs.vmOf(mac);
  if (pending === undefined || isSameVm(pending, vm_id)) return;
  throw new PoolError('conflict', `A request in progress is assigning mac ${mac} to ${pending}: try again`, {
    field: 'mac',
    mac,
    vm_id: pending,
  });
}
