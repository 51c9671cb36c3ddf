// After a loss, the data may record a VM on a host that it has left since. The roster's disputes show which other host has started it.
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import { isSameVm } from '../pool/owner/normalize.ts';
import type { HostReporter } from './events.ts';

/** Whether a reporter has started the guest of an allocation that is recorded for another host. */
export function hasGuestOf({ disputed = [] }: HostReporter, { network, allocation }: LocatedAllocation): boolean {
  return disputed.some(
    ({ network: id, ip, vm_id }) =>
      id === network.id && isSameVm(vm_id, allocation.vm_id) && network.offsetOf(ip) === allocation.offset,
  );
}
