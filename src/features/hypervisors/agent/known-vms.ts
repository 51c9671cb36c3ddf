import type { MissingVm } from '../../../api/schemas/hosts.ts';
import type { Vm } from '../../../client/client.ts';
import { nearestHostName } from '../../../base/net/host-name.ts';
import { deleteVmCommand } from './commands.ts';
import type { AddressBook } from './address-book.ts';
import { withEntries } from './entries.ts';
import type { FeedFollower } from './follower.ts';
import { withImages, withRun } from './memory.ts';
import type { ServiceReconciler } from './reconciler.ts';
import {
  hasStartedBefore,
  type Image,
  type ImageName,
  isLive,
  type VmRecord,
  type VmState,
  type VrfAddress,
} from './record.ts';
import type { Records } from './records.ts';
import type { RunningGuests } from './running-guests.ts';
import type { LocalNic } from './local-vm.ts';
import {
  asDeleted,
  asRunning,
  asStopped,
  type GuestEnding,
  withEnding,
  withHostname,
  withMissing,
  withoutLoan,
  withRemovedNic,
  withTransientBoot,
} from './transitions.ts';
import { isOnlyInBackup } from './unseen.ts';
import type { UnservedNics } from './unserved-nics.ts';

export interface KnownVm {
  readonly id: string;
  readonly state: VmState;
  readonly vm: Vm;
  /** The NICs that are served. */
  readonly nics: readonly LocalNic[];
  readonly images: readonly Image[];
  /** Whether the agent waits to learn whether the VM exists, or which images it has; see {@link KnownVms.inspect}. */
  readonly needsCheck: boolean;
  readonly isStopUnexplained: boolean;
  /** See {@link VmRecord.isBorrowed}. */
  readonly isBorrowed: boolean;
  /** See {@link VmRecord.isMissing}. */
  readonly isMissing: boolean;
  /** See {@link VmRecord.wasForgotten}. */
  readonly wasForgotten: boolean;
  /** See {@link VmRecord.transientInBoot}. */
  readonly transientInBoot: string | undefined;
  /** Whether any agent has started the VM with its addresses. */
  readonly hasRun: boolean;
  /** Whether the pool has released all the VM's addresses, and now only holds them. */
  readonly isReleased: boolean;
}

/** One comparison of all VMs with the hypervisor. */
export interface VmInspection {
  /** Reports the running guests and their NICs. Call it before {@link images}, because the agent may confirm holds after that call. */
  readonly nics: UnservedNics['update'];
  /**
   * Reports all memory images (saved states and snapshots) of a VM. Call it after reporting the VM's state, and not at all if a hook has
   * run for the VM since the inspection began.
   *
   * @param isStarting whether its start can still fail
   */
  images(id: string, images: readonly ImageName[], isStarting?: boolean): Promise<void>;
  /** Call it when all VMs have been compared. @param missing the VMs that keep their addresses although the hypervisor lacks them */
  complete(missing?: readonly MissingVm[]): void;
}

interface KnownVmsOptions {
  readonly host: string;
  readonly records: Records;
  readonly book: AddressBook;
  readonly reconciler: ServiceReconciler;
  readonly follower: FeedFollower;
  readonly unservedNics: UnservedNics;
  readonly running: RunningGuests;
  /** Milliseconds since 1970. */
  readonly now: () => number;
}

/**
 * Keeps the records in step with what the hypervisor reports about its VMs. The calls for one VM take effect in their order. They ignore
 * VMs without a record, and work without the service, which learns of them later.
 */
export class KnownVms {
  readonly #host: string;
  readonly #records: Records;
  readonly #book: AddressBook;
  readonly #reconciler: ServiceReconciler;
  readonly #follower: FeedFollower;
  readonly #unserved: UnservedNics;
  readonly #running: RunningGuests;
  readonly #now: () => number;
  #missing: readonly MissingVm[] = [];
  /** The IDs of the VMs that the last inspection has covered. */
  #inspected: ReadonlySet<string> = new Set();

  constructor({ host, records, book, reconciler, follower, unservedNics, running, now }: KnownVmsOptions) {
    this.#host = host;
    this.#records = records;
    this.#book = book;
    this.#reconciler = reconciler;
    this.#follower = follower;
    this.#unserved = unservedNics;
    this.#running = running;
    this.#now = now;
  }

  get(id: string): KnownVm | undefined {
    const record = this.#records.find(id);
    return record && this.#knownVm(record);
  }

  list(): KnownVm[] {
    return this.#records.all.map((record) => this.#knownVm(record));
  }

  /** The VMs that keep their addresses although the hypervisor lacks them. */
  get missing(): MissingVm[] {
    const fromBackup = this.#records.all.filter((record) => isOnlyInBackup(record) && this.#inspected.has(record.id));
    return [...this.#missing.filter(({ vm_id }) => this.#records.find(vm_id)), ...fromBackup.map(missingFromBackup)];
  }

  /**
   * Releases the addresses of a NIC that the VM has lost for good.
   *
   * @param mayBeBack cancels the removal. It is called after any wait for the VM's lock, which a slow service can prolong
   */
  async removeNic(id: string, mac: string, mayBeBack?: () => boolean): Promise<void> {
    await this.#change(id, (record) => (mayBeBack?.() ? record : withRemovedNic(record, mac)));
    await this.#tell(id);
  }

  /** Notes that a VM runs here. This completes a migration to this host. */
  async running(id: string): Promise<void> {
    await this.#change(id, asRunning);
    await this.#tell(id);
  }

  /**
   * Notes that a VM does not run here. It keeps its addresses; a migration to this host is aborted.
   *
   * @param mayHaveLeft whether its guest may have migrated away. The VM then needs the service to start, until {@link explain} is called
   */
  async stopped(id: string, { mayHaveLeft = false }: { readonly mayHaveLeft?: boolean } = {}): Promise<void> {
    this.#running.stopped(id);
    await this.#change(id, (record) => asStopped(record, mayHaveLeft));
    void this.#tell(id);
  }

  /** Records why the guest of a stopped VM has stopped. If it has migrated away, the VM needs the service to start here again. */
  explain(id: string, ending: GuestEnding): Promise<void> {
    return this.#change(id, (record) => withEnding(record, ending));
  }

  /**
   * Begins an inspection. Call it before asking the hypervisor for its VMs. Until the first inspection is complete, the agent confirms no
   * holds and releases no addresses.
   */
  inspect(): VmInspection {
    const before = new Map(this.#records.all.map(({ id, unchecked }) => [id, unchecked]));
    return {
      nics: (running, exists) => {
        this.#running.update(running, exists);
        this.#unserved.update(running, exists);
      },
      images: async (id, images, isStarting) => {
        // The list of images may already be outdated: a running guest may have been snapshotted since, and a guest without a hook may have
        // started. For such guests, mark as checked only the addresses that were waiting for a check when the inspection began.
        await this.#change(id, (record) =>
          withImages(
            isStarting ? record : withRun(record),
            images,
            isLive(record) || record.definition?.startsUnseen ? (before.get(record.id) ?? []) : record.unchecked,
          ),
        );
        void this.#tell(id);
      },
      complete: (missing = []) => {
        this.#missing = missing;
        this.#inspected = new Set(before.keys());
        if (this.#records.areChecked) return;
        this.#records.areChecked = true;
        for (const { id } of this.#records.all) void this.#tell(id);
      },
    };
  }

  /** Releases a VM that is neither defined nor running here, if the service places it on this host. A migrating VM is handed over. */
  async release(id: string): Promise<void> {
    await this.#change(id, asDeleted);
    await this.#tell(id);
  }

  /** Notes whether a VM keeps its addresses although the hypervisor lacks it, so that this decision outlives a restart. */
  setMissing(id: string, isMissing: boolean): Promise<void> {
    return this.#change(id, (record) => withMissing(record, isMissing));
  }

  /**
   * Notes whether a VM is transient, that is, runs without a definition. @param bootId the host's boot ID if so, and otherwise undefined
   */
  setTransient(id: string, bootId: string | undefined): Promise<void> {
    return this.#change(id, (record) => withTransientBoot(record, bootId));
  }

  /** Tells the service a VM's new name, if it differs from the name that the hypervisor reported last. */
  async rename(id: string, name: string): Promise<void> {
    await this.#change(id, (record) => withHostname(record, nearestHostName(name)));
    await this.#tell(id);
  }

  /**
   * Stops serving the addresses that were borrowed from a peer, once the VM no longer runs here.
   *
   * @param offered the addresses in this host's own offer for the VM; see {@link withoutLoan}
   */
  async returnLoan(id: string, offered: readonly VrfAddress[]): Promise<void> {
    await this.#change(id, (record) => withoutLoan(record, this.#host, offered));
    if (this.#follower.isConnected) await this.#reconciler.reconcile(id);
  }

  #change(id: string, changeOf: (record: VmRecord) => VmRecord): Promise<void> {
    return this.#records.change(id, (record) => withEntries(changeOf(record), this.#now()));
  }

  /** Reconciles a VM if its record has changes to send to the service. If the service is unreachable, that happens after reconnecting. */
  async #tell(id: string): Promise<void> {
    const record = this.#records.find(id);
    if (record && this.#follower.isConnected && this.#reconciler.hasWork(record)) await this.#reconciler.reconcile(id);
  }

  #knownVm(record: VmRecord): KnownVm {
    const { id, state, view, dhcp, images, unchecked, isStopUnexplained, isBorrowed, isMissing, wasForgotten } = record;
    const nics = this.#book.segments.flatMap((segment) => {
      const macs = new Set(dhcp.filter((entry) => segment.includes(entry)).map(({ mac }) => mac));
      return [...macs].map((mac) => ({ mac, binding: segment.binding }));
    });
    return {
      id,
      state,
      vm: view.vm,
      nics,
      images,
      needsCheck: unchecked.length > 0 || (isOnlyInBackup(record) && !this.#inspected.has(id)),
      isStopUnexplained: isStopUnexplained ?? false,
      isBorrowed: isBorrowed ?? false,
      isMissing: isMissing ?? false,
      wasForgotten: wasForgotten ?? false,
      transientInBoot: record.transientInBoot,
      hasRun: hasStartedBefore(view),
      isReleased: view.vm.nics.length === 0 && view.held.length > 0,
    };
  }
}

function missingFromBackup({ id, view }: VmRecord): MissingVm {
  const remedy = `A restored backup has brought it back. If it was deleted after that backup, run ${deleteVmCommand(id, view.vm)}`;
  return { vm_id: id, remedy };
}
