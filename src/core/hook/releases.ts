import { PoolError } from '../../base/errors.ts';
import { VmAddresses } from '../allocations/vm-addresses.ts';
import { hasIp } from '../allocations/vm-choice.ts';
import { affectedByAll } from '../engine/commit/decision.ts';
import type { Core } from '../engine/core.ts';
import type { Scope } from '../engine/scope/scope.ts';
import type { HostNotes } from '../host-lists/host-notes.ts';
import type { HostWait } from '../host-lists/host-wait.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import { decideHostStop, isOnHost } from '../pool/decide/host.ts';
import { decideUpdate } from '../pool/decide/update.ts';
import type { Origin, PoolEvent } from '../pool/events/events.ts';
import { parseNote } from '../roster/note.ts';
import type { FileToSave, HookOrders } from './call.ts';
import { fileNameOf, parseFileName, PENDING, PENDING_STOP, vmOfFile } from './file-name.ts';
import { deferredText, hasLeftText, releaseWarningOf } from './messages.ts';
import { whereaboutsOf } from './migrations.ts';
import { addressOf, isSameAddress } from './records.ts';

interface HookCaller {
  readonly host: string;
  /** The note in the host's folder. */
  readonly note: string | undefined;
}

interface HookRelease extends HookCaller {
  readonly vmId: string;
  /** Nothing is released unless the VM has this address. */
  readonly ip?: string | undefined;
  /** Whether the VM has only stopped, and keeps the addresses that a user has declared. */
  readonly isStop: boolean;
  /** Leaves the VM's other allocations alone. */
  readonly only?: (located: LocatedAllocation) => boolean;
}

/** The use cases of a hook's stops and releases. A VM that has no address, or has another one, or runs elsewhere, is no failure. */
export class HookReleases {
  readonly #core: Core;
  readonly #vms: VmAddresses;
  readonly #notes: HostNotes;
  readonly #wait: HostWait;

  constructor(core: Core, notes: HostNotes, wait: HostWait) {
    this.#core = core;
    this.#vms = new VmAddresses(core);
    this.#notes = notes;
    this.#wait = wait;
  }

  /** Releases all addresses of a VM. @throws PoolError as {@link VmAddresses.release} */
  async release(scope: Scope, { note, ...release }: HookRelease): Promise<HookOrders> {
    const { vmId, host, ip, only = () => true } = release;
    // This may be the host's first request since a loss. Otherwise nothing is awaited here, so that the release keeps its turn.
    const parsed = parseNote(note ?? '');
    if (parsed && this.#notes.showsLoss(scope, parsed)) await this.#notes.judge(scope, host, [parsed]);

    const records = this.#vms.releasable(scope, vmId).filter(only);
    const isLate = ip !== undefined && !records.some((record) => hasIp(record, ip));
    const whereabouts = whereaboutsOf(this.#wait, scope, host, isLate ? [] : records);
    if (whereabouts.is === 'unknown') {
      await this.#stop(scope, vmId, host); // or no other host could start the VM until this one calls again
      return { isDeferred: true, failure: deferredText(vmId) };
    }
    if (whereabouts.is === 'elsewhere') return this.#handOver(scope, release, whereabouts.host);

    const orders = await ordersAfter(this.#vms.release(scope, release), { isReleased: true });
    const keepsAddresses = release.isStop && orders.isReleased && this.#vms.of(scope, vmId).length > 0;
    if (!keepsAddresses) return orders;

    const { isReleased: hasLeft } = await this.#stop(scope, vmId, host);
    return hasLeft ? orders : { ...orders, saves: this.#filesFor(scope, vmId, host) };
  }

  /**
   * Handles a marker. That of a release frees only the very allocation that it names, because a new VM with that ID may have the same
   * address by now.
   */
  async releasePending(scope: Scope, { marker, ...caller }: HookCaller & { marker: string }): Promise<HookOrders> {
    if (!marker.endsWith(PENDING)) return {};
    const isStop = marker.endsWith(PENDING_STOP);
    const address = parseFileName(marker.slice(0, -(isStop ? PENDING_STOP : PENDING).length));
    if (!address) return isStop ? this.#stop(scope, vmOfFile(marker), caller.host) : {};

    const { vmId, allocatedAt } = address;
    const only = (located: LocatedAllocation): boolean =>
      isSameAddress(address, addressOf(vmId, located)) && located.allocation.allocated_at === allocatedAt;
    return this.release(scope, { ...caller, vmId, isStop, only });
  }

  /** A hook deletes all files of a released VM, so it must save the addresses again that the stop has spared. */
  #filesFor(scope: Scope, vmId: string, host: string): FileToSave[] {
    return this.#vms
      .of(scope, vmId)
      .filter(({ allocation: { attributes } }) => attributes.host === host && !attributes.floating)
      .map((record) => ({ name: fileNameOf({ ...addressOf(vmId, record), isCopy: true }), content: record }));
  }

  /** Records a VM for the host to which it has migrated, according to that host's files. */
  async #handOver(scope: Scope, vm: Pick<HookRelease, 'vmId' | 'host'>, target: string): Promise<HookOrders> {
    const change = { host: target, migrating_to: null };
    await this.#change(scope, vm, ({ network, allocation }, origin) =>
      decideUpdate(network, allocation, change, origin),
    );
    return { isReleased: true, warnings: [hasLeftText(vm.vmId, target)] };
  }

  /** Records that a VM has stopped, and keeps its addresses. The source of a migration has no more use for its files. */
  async #stop(scope: Scope, vmId: string, host: string): Promise<HookOrders> {
    const hasLeft = this.#vms
      .of(scope, vmId)
      .some(({ allocation: { attributes } }) => attributes.host === host && attributes.migrating_to !== undefined);
    const stop = this.#change(scope, { vmId, host }, ({ network, allocation }, origin) =>
      decideHostStop(network, allocation, host, origin),
    );
    return ordersAfter(stop, { isReleased: hasLeft });
  }

  /** Changes the fixed addresses that a VM has on a host, in one commit. */
  #change(
    scope: Scope,
    { vmId, host }: Pick<HookRelease, 'vmId' | 'host'>,
    decide: (located: LocatedAllocation, origin: Origin) => PoolEvent[],
  ): Promise<void> {
    const affected = () => {
      const found = this.#vms
        .of(scope, vmId)
        .filter(({ allocation: { attributes } }) => isOnHost(attributes, host) && !attributes.floating);
      return { ...affectedByAll(found), found };
    };

    const { transactions } = this.#core;
    return transactions.order.runRelease((turn) =>
      transactions.commit(
        scope,
        affected,
        (origin, _earmark, { found }) => ({ events: found.flatMap((each) => decide(each, origin)), result: undefined }),
        turn,
      ),
    );
  }
}

async function ordersAfter(change: Promise<unknown>, orders: HookOrders): Promise<HookOrders> {
  try {
    await change;
    return orders;
  } catch (error) {
    if (!(error instanceof PoolError)) throw error;
    if (error.code === 'allocation_not_found' || error.code === 'lifetime_mismatch') return {};

    const warning = releaseWarningOf(error);
    if (warning === undefined) throw error;
    return { isReleased: error.code === 'host_mismatch', warnings: [warning] };
  }
}
