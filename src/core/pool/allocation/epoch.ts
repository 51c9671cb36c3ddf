import type { Attributes, IpAllocated } from '../events/events.ts';
import type { LocatedAllocation } from './located-allocation.ts';

/*
 * The stored epoch of an address has three states:
 *
 *     absent     no agent has started the VM with this address
 *     RETURNED   like absent, but the VM's old guest may still be running: the VM had lost the address, ippool was holding it back
 *                for that guest (see features/hypervisors/holds), and a user allocated it to the VM again
 *     positive   the VM's last start or migration; see features/hypervisors/hosts/epoch.ts
 */

/** Part of the stored format. It is lower than the epoch of any start, so the next start replaces it. */
const RETURNED = 0;

/** Whether an agent has started a VM with one of these addresses. */
export function hasStarted(allocations: readonly LocatedAllocation[]): boolean {
  return allocations.some(({ allocation }) => isEpochOfStart(allocation.attributes.epoch));
}

/** Returns the highest epoch that comes from a start, or undefined if none does. */
export function latestStartOf(...epochs: readonly (number | undefined)[]): number | undefined {
  const starts = epochs.filter(isEpochOfStart);
  return starts.length > 0 ? Math.max(...starts) : undefined;
}

export function asReturned(event: IpAllocated): IpAllocated {
  return { ...event, epoch: RETURNED };
}

export function isReturned({ epoch }: Attributes): boolean {
  return epoch === RETURNED;
}

function isEpochOfStart(epoch: number | undefined): epoch is number {
  return epoch !== undefined && epoch > RETURNED;
}
