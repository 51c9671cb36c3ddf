import { PoolError } from '../../base/errors.ts';
import type { ReleaseConditions } from '../allocations/allocations.ts';
import { VmAddresses } from '../allocations/vm-addresses.ts';
import type { Core } from '../engine/core.ts';
import type { Scope } from '../engine/scope/scope.ts';
import type { HostNotes } from '../host-lists/host-notes.ts';
import { parseNote } from '../roster/note.ts';
import type { HookOrders } from './call.ts';
import { parseFileName, PENDING } from './file-name.ts';
import { releaseWarningOf } from './messages.ts';
import type { LostMigrations } from './migrations.ts';
import { addressOf, isSameAddress } from './records.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';

interface PendingRelease {
  readonly host: string;
  readonly marker: string;
  /** The note in the marker's folder. */
  readonly note: string | undefined;
}

/** The use cases of a hook's releases. A VM that has no address, or has another one, or runs elsewhere, is no failure. */
export class HookReleases {
  readonly #vms: VmAddresses;
  readonly #notes: HostNotes;
  readonly #migrations: LostMigrations;

  constructor(core: Core, notes: HostNotes, migrations: LostMigrations) {
    this.#vms = new VmAddresses(core);
    this.#notes = notes;
    this.#migrations = migrations;
  }

  /** Releases all addresses of a VM. @throws PoolError as {@link VmAddresses.release} */
  release(scope: Scope, vmId: string, conditions: ReleaseConditions): Promise<HookOrders> {
    return ordersAfter(this.#vms.release(scope, { ...conditions, vmId }));
  }

  /**
   * Repeats a release that has failed. It frees only the very allocation that the marker names, because a new VM with that ID may have the
   * same address by now.
   */
  async releasePending(scope: Scope, { host, marker, note }: PendingRelease): Promise<HookOrders> {
    const address = marker.endsWith(PENDING) ? parseFileName(marker.slice(0, -PENDING.length)) : undefined;
    if (!address) return {};

    // A marker is the first request of its call, so nothing else may have shown a loss yet.
    const parsed = parseNote(note ?? '');
    if (parsed) await this.#notes.judge(scope, host, [parsed]);

    const { vmId, allocatedAt } = address;
    const only = (located: LocatedAllocation): boolean =>
      isSameAddress(address, addressOf(vmId, located)) && located.allocation.allocated_at === allocatedAt;
    const record = this.#vms.releasable(scope, vmId).find(only);
    const isLocal = record?.allocation.attributes.host === host;
    if (isLocal && this.#migrations.mayHaveLeft(scope, host, record)) return { isDeferred: true };

    return ordersAfter(this.#vms.release(scope, { host, vmId, only }));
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
