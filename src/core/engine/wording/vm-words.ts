import type { Allocation } from '../../pool/allocation/allocation.ts';
import type { Network } from '../../pool/network/network.ts';
import { isUuid } from '../../../base/uuid.ts';

/** Names the owner of an address in a message, such as `VM web1 on hv1`. If the VM's ID is a UUID, its host name is preferred. */
export function describeVm({ vm_id, attributes: { hostname, host } }: Allocation): string {
  if (vm_id === '') return hostname ?? 'an owner without a VM';
  return `VM ${isUuid(vm_id) ? (hostname ?? vm_id) : vm_id}${host === undefined ? '' : ` on ${host}`}`;
}

/** Describes the VM that has a MAC in a network, ignoring floating addresses. Undefined if there is none, or more than one. */
export function vmWithMac(network: Network, mac: string): string | undefined {
  const [first, ...others] = network.byMac(mac).filter(({ vm_id, attributes }) => vm_id !== '' && !attributes.floating);
  return first && others.every(({ vm_id }) => vm_id === first.vm_id) ? describeVm(first) : undefined;
}
