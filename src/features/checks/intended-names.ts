import type { LocatedAllocation } from '../../core/pool/allocation/located-allocation.ts';
import { dnsNameOf } from './name-hashes.ts';

/** Whether a VM has its host name as an alias too. VMs may share aliases, so that is how an operator asks for a round-robin name. */
export function isMeantToBeShared({ network, allocation }: LocatedAllocation): boolean {
  const { vm_id, attributes } = allocation;
  const name = dnsNameOf(network, allocation);
  const isName = (hostname: string) => dnsNameOf(network, { vm_id, attributes: { hostname } }) === name;
  return attributes.meta?.aliases?.some(isName) === true;
}
