import { PoolError } from '../../base/errors.ts';
import { foldVm } from '../../base/uuid.ts';
import { VmAddresses } from '../allocations/vm-addresses.ts';
import { hasIp } from '../allocations/vm-choice.ts';
import { affectedByAll } from '../engine/commit/decision.ts';
import type { Core } from '../engine/core.ts';
import type { Scope } from '../engine/scope/scope.ts';
import type { HostNotes } from '../host-lists/host-notes.ts';
import type { HostWait } from '../host-lists/host-wait.ts';
import { markOf } from '../own-labels.ts';
import { declaredPosition } from '../pool/allocation/declaration.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import { decideHostStop, isOnHost } from '../pool/decide/host.ts';
import { decideUpdate } from '../pool/decide/update.ts';
import type { Origin, PoolEvent } from '../pool/events/events.ts';
import { parseNote } from '../roster/note.ts';
import type { HookCall, HookOrders } from './call.ts';
import {
  fileNameOf,
  parseFileName,
  PENDING,
  PENDING_STOP,
  type SavedAddress,
  shortVrf,
  vmOfFile,
} from './file-name.ts';
import { deferredText, hasLeftText, releaseWarningOf, unknownOriginText } from './messages.ts';
import { whereaboutsOf } from './migrations.ts';
import { addressOf, isHooksOwn, isSavedAllocation } from './records.ts';

interface HookCaller {
  readonly host: string;
  /** The note in the host's folder. */
  readonly note: string | undefined;
  /** The names of the VM's responses. The hook of 2.0.0 does not send them. */
  readonly saved?: readonly string[] | undefined;
}

interface HookRelease extends HookCaller {
  readonly vmId: string;
  /** Nothing is released unless the VM has this address. */
  readonly ip?: string | undefined;
  /** Set unless the call is `destroy`. It then releases only a VM whose fixed addresses the hook has all chosen itself. */
  readonly isStop: boolean;
  /** Leaves the VM's other allocations alone. */
  readonly only?: (located: LocatedAllocation) => boolean;
}

type HostedVm = Pick<HookRelease, 'vmId' | 'host'>;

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
  async release(scope: Scope, { isStop, saved, ...release }: HookRelease): Promise<HookOrders> {
    if (!isStop) return this.#release(scope, release);

    const { vmId, ip, only = () => true } = release;
    if (this.#isFormerRun(scope, release)) {
      if (saved === undefined) {
        const orders = await this.#stop(scope, release);
        return orders.isReleased ? orders : { isDeferred: true, failure: unknownOriginText(vmId) };
      }
      await this.#markFormerRun(scope, release, saved);
    }

    const fixed = this.#fixedOn(scope, release);
    if (fixed.every(isHooksOwn)) {
      return this.#release(scope, { ...release, only: (each) => only(each) && isHooksOwn(each) });
    }
    const isLate = ip !== undefined && !fixed.some((record) => hasIp(record, ip));
    return isLate ? {} : this.#stop(scope, release);
  }

  /** Sends a VM's markers again, and deletes those that are done. */
  async releasePending(scope: Scope, caller: HookCaller, markers: readonly string[]): Promise<HookOrders> {
    const [first = ''] = markers;
    const vm = { vmId: vmOfFile(first), host: caller.host };
    const deletes: string[] = [];
    let orders: HookOrders = {};

    for (const [isStop, group] of Map.groupBy(markers, (marker) => marker.endsWith(PENDING_STOP))) {
      const namesOf = (marker: string) => marker.slice(0, -(isStop ? PENDING_STOP : PENDING).length);
      // Another of the host's tokens may see the network.
      const judged = group.filter((marker) => this.#canJudge(scope, parseFileName(namesOf(marker))));
      const saved = judged.map(namesOf);
      const addresses = saved.flatMap((name) => parseFileName(name) ?? []);

      if (addresses.length > 0) {
        const only = (located: LocatedAllocation) => addresses.some((address) => isSavedAllocation(address, located));
        orders = await this.release(scope, { ...caller, ...vm, saved, isStop, only });
      }
      if (saved.includes(`${vm.vmId},arrived`)) await this.#arrive(scope, vm);
      if (isStop && addresses.length < judged.length) orders = await this.#reportStop(scope, vm, caller.saved);
      if (!orders.isDeferred) deletes.push(...judged);
    }

    const isDeferred = deletes.length < markers.length;
    return { ...orders, isDeferred, deletes: [...(orders.deletes ?? []), ...deletes] };
  }

  /**
   * Does before a start what the stop of the VM's last run has left undone. The VM must start even if the disk is full.
   *
   * @param hasStopped whether the host has failed to report that stop, which may have ended a migration
   */
  async endLastRun(scope: Scope, { host, names }: HookCall, vmId: string, hasStopped: boolean): Promise<void> {
    const vm = { vmId, host };
    try {
      await this.#markFormerRun(scope, vm, names);
      if (hasStopped && this.#fixedOn(scope, vm).some((record) => isLeaving(record, host))) await this.#stop(scope, vm);
    } catch (error) {
      if (!(error instanceof PoolError) || error.code !== 'storage_full') throw error;
    }
  }

  async #release(scope: Scope, { note, ...release }: Omit<HookRelease, 'isStop'>): Promise<HookOrders> {
    const { vmId, host, ip, only = () => true } = release;
    // This may be the host's first request since a loss. Otherwise nothing is awaited here, so that the release keeps its turn.
    const parsed = parseNote(note ?? '');
    if (parsed && this.#notes.showsLoss(scope, parsed)) await this.#notes.judge(scope, host, [parsed]);

    const records = this.#vms.releasable(scope, vmId).filter(only);
    const isLate = ip !== undefined && !records.some((record) => hasIp(record, ip));
    const whereabouts = whereaboutsOf(this.#wait, scope, host, isLate ? [] : records);
    if (whereabouts.is === 'unknown') {
      await this.#stop(scope, release); // or no other host could start the VM until this one calls again
      return { isDeferred: true, failure: deferredText(vmId) };
    }
    if (whereabouts.is === 'elsewhere') return this.#handOver(scope, release, whereabouts.host);

    return ordersAfter(this.#vms.release(scope, release), { isReleased: true });
  }

  /** Completes the move of a domain that has run on this host. Otherwise its stop would count as a failed migration. */
  #arrive(scope: Scope, vm: HostedVm): Promise<void> {
    const change = { host: vm.host, migrating_to: null };
    return this.#change(scope, vm, ({ network, allocation }, origin) =>
      allocation.attributes.migrating_to === vm.host ? decideUpdate(network, allocation, change, origin) : [],
    );
  }

  #canJudge(scope: Scope, address: SavedAddress | undefined): boolean {
    if (!address || (scope.networks ?? scope.tenant) === undefined) return true;
    return this.#core.visibility.containing(scope, address.ip).some(({ vrf }) => shortVrf(vrf) === address.vrf);
  }

  /** Whether release 2.0.0, which marked nothing, may have allocated for this VM's run. */
  #isFormerRun(scope: Scope, vm: HostedVm): boolean {
    const fixed = this.#fixedOn(scope, vm);
    const isUnmarked = ({ allocation: { attributes } }: LocatedAllocation) =>
      (markOf(attributes.meta, 'byHook') ?? declaredPosition(attributes)) === undefined;
    return fixed.length > 0 && fixed.every(isUnmarked);
  }

  /** Marks a VM as the hook's own if 2.0.0 would have released it at its stop. The name of its response then has a boot. */
  async #markFormerRun(scope: Scope, vm: HostedVm, saved: readonly string[]): Promise<void> {
    if (!this.#isFormerRun(scope, vm)) return;
    const own = saved.filter((name) => name.startsWith(`${foldVm(vm.vmId)},`));
    const addresses = own.flatMap((name) => parseFileName(name) ?? []).filter(({ boot, isCopy }) => boot && !isCopy);
    if (!this.#fixedOn(scope, vm).some((record) => addresses.some((address) => isSavedAllocation(address, record)))) {
      return;
    }

    const change = { meta: { marks: { byHook: 'allocated' as const } } };
    await this.#change(scope, vm, ({ network, allocation }, origin) =>
      decideUpdate(network, allocation, change, origin),
    );
  }

  /** Records a stop that keeps the addresses. @param saved the responses that count only during this boot, and must now outlast it */
  async #reportStop(scope: Scope, vm: HostedVm, saved: readonly string[] = []): Promise<HookOrders> {
    if (saved.length > 0) await this.#markFormerRun(scope, vm, saved);
    const orders = await this.#stop(scope, vm);
    if (saved.length === 0 || orders.isReleased) return orders;

    const saves = this.#fixedOn(scope, vm).map((content) => ({
      name: fileNameOf(addressOf(vm.vmId, content)),
      content,
    }));
    return saves.length > 0 ? { ...orders, saves, deletes: saved } : orders;
  }

  /** Records a VM for the host to which it has migrated, according to that host's files. */
  async #handOver(scope: Scope, vm: HostedVm, target: string): Promise<HookOrders> {
    const change = { host: target, migrating_to: null };
    await this.#change(scope, vm, ({ network, allocation }, origin) =>
      decideUpdate(network, allocation, change, origin),
    );
    return { isReleased: true, warnings: [hasLeftText(vm.vmId, target)] };
  }

  /** Records that a VM has stopped, and keeps its addresses. If it runs on the other host of a migration, this one needs no files. */
  async #stop(scope: Scope, vm: HostedVm): Promise<HookOrders> {
    const { host } = vm;
    const hasLeft = this.#fixedOn(scope, vm).some(({ allocation }) => allocation.attributes.migrating_to !== undefined);
    // Only the tokens of hosts need the mark, and it would cost other sites a write for each stop and start.
    const stopped = scope.host === undefined ? {} : { meta: { marks: { isStopped: true as const } } };
    const stop = this.#change(scope, vm, ({ network, allocation }, origin) =>
      decideHostStop(network, allocation, host, origin, stopped),
    );
    return ordersAfter(stop, { isReleased: hasLeft });
  }

  #fixedOn(scope: Scope, { vmId, host }: HostedVm): LocatedAllocation[] {
    return this.#vms
      .of(scope, vmId)
      .filter(({ allocation: { attributes } }) => isOnHost(attributes, host) && !attributes.floating);
  }

  /** Changes the fixed addresses that a VM has on a host, in one commit. */
  #change(
    scope: Scope,
    vm: HostedVm,
    decide: (located: LocatedAllocation, origin: Origin) => PoolEvent[],
  ): Promise<void> {
    const affected = () => {
      const found = this.#fixedOn(scope, vm);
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

function isLeaving({ allocation: { attributes } }: LocatedAllocation, host: string): boolean {
  return attributes.host === host && attributes.migrating_to !== undefined;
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
