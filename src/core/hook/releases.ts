import { PoolError } from '../../base/errors.ts';
import type { ReleaseConditions } from '../allocations/allocations.ts';
import { VmAddresses } from '../allocations/vm-addresses.ts';
import type { Core } from '../engine/core.ts';
import type { Scope } from '../engine/scope/scope.ts';
import type { HookOrders } from './call.ts';
import { parseFileName, PENDING } from './file-name.ts';
import { releaseWarningOf } from './messages.ts';
import { addressOf, isSameAddress } from './records.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';

/** The use cases of a hook's releases. A VM that has no address, or has another one, or runs elsewhere, is no failure. */
export class HookReleases {
  readonly #vms: VmAddresses;

  constructor(core: Core) {
    this.#vms = new VmAddresses(core);
  }

  /** Releases all addresses of a VM. @throws PoolError as {@link VmAddresses.release} */
  release(scope: Scope, vmId: string, conditions: ReleaseConditions): Promise<HookOrders> {
    return ordersAfter(this.#vms.release(scope, { ...conditions, vmId }));
  }

  /**
   * Repeats a release that has failed. It frees only the very allocation that the marker names, because a new VM with that ID may have the
   * same address by now.
   */
  async releasePending(scope: Scope, marker: string, conditions: ReleaseConditions): Promise<HookOrders> {
    const address = marker.endsWith(PENDING) ? parseFileName(marker.slice(0, -PENDING.length)) : undefined;
    if (!address) return {};

    const { vmId, allocatedAt } = address;
    const only = (located: LocatedAllocation): boolean =>
      isSameAddress(address, addressOf(vmId, located)) && located.allocation.allocated_at === allocatedAt;
    return ordersAfter(this.#vms.release(scope, { ...conditions, vmId, only }));
  }
}

async function ordersAfter(release: Promise<unknown>): Promise<HookOrders> {
  try {
    await release;
    return { isReleased: true };
  } catch (error) {
    if (!(error instanceof PoolError)) throw error;
    if (error.code === 'allocation_not_found' || error.code === 'lifetime_mismatch') return {};

    const warning = releaseWarningOf(error);
    if (warning === undefined) throw error;
    return { warnings: [warning] };
  }
}
