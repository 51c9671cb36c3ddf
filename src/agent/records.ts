import { Mutex } from 'async-mutex';
import { foldVm } from '../pool/uuid.ts';
import type { AddressBook } from './address-book.ts';
import { onlyGuarded, withEntries } from './entries.ts';
import type { PortFilter } from './filter/filter.ts';
import { withMemory } from './memory.ts';
import { isEmpty, isLive, newRecord, type VmRecord } from './record.ts';
import type { ReplyFilter } from './shared-dhcp/reply-filter.ts';
import type { Folder } from './state-folder.ts';
import { withEpochOfView, withoutRemovedNics } from './transitions.ts';

interface RecordsOptions {
  readonly folder: Folder;
  readonly book: AddressBook;
  readonly filter?: PortFilter | undefined;
  readonly replies?: ReplyFilter | undefined;
  /** Whether a hypervisor reports the VMs of this host. */
  readonly hasHypervisor: boolean;
  /** Milliseconds since 1970. */
  readonly now: () => number;
}

/** The VMs of this host: in memory, in the state folder, and in the entries of dnsmasq. */
export class Records {
  readonly #records = new Map<string, VmRecord>();
  readonly #mutexes = new Map<string, Mutex>();
  /** The IDs of the records that are newer than their files. */
  readonly #unsaved = new Set<string>();
  readonly #folder: Folder;
  readonly #book: AddressBook;
  readonly #filter: PortFilter | undefined;
  readonly #replies: ReplyFilter | undefined;
  readonly #hasHypervisor: boolean;
  /** Whether they were compared with the hypervisor since the agent started. Until then, nothing is confirmed or released. */
  areChecked: boolean;
  #changes = 0;

  constructor({ folder, book, filter, replies, hasHypervisor, now }: RecordsOptions) {
    this.#folder = folder;
    this.#book = book;
    this.#filter = filter;
    this.#replies = replies;
    this.#hasHypervisor = hasHypervisor;
    this.areChecked = !hasHypervisor;
    for (const saved of folder.readVms()) {
      const resumed = hasHypervisor ? withoutRemovedNics(saved) : saved;
      const record = this.follow(saved, withEntries(isLive(saved) ? resumed : onlyGuarded(resumed), now()));
      this.#records.set(record.id, record);
      book.changeVm(undefined, record);
    }
  }

  get all(): VmRecord[] {
    return [...this.#records.values()];
  }

  /** Rises whenever a record changes. */
  get changes(): number {
    return this.#changes;
  }

  find(id: string): VmRecord | undefined {
    return this.#records.get(foldVm(id));
  }

  /** Runs the changes of one VM in the order of their calls. @param change gets an empty record for an unknown VM */
  async lock<T>(vmId: string, change: (record: VmRecord) => Promise<T>): Promise<T> {
    const id = foldVm(vmId);
    const mutex = this.#mutexes.get(id) ?? new Mutex();
    this.#mutexes.set(id, mutex);
    try {
      return await mutex.runExclusive(() => change(this.#records.get(id) ?? newRecord(id)));
    } finally {
      if (!mutex.isLocked()) this.#mutexes.delete(id);
    }
  }

  /** Changes a known VM, and ignores any other. @throws as {@link put} */
  change(id: string, changeOf: (record: VmRecord) => VmRecord): Promise<void> {
    return this.lock(id, async (record) => {
      if (this.find(id)) await this.put(changeOf(record));
    });
  }

  /** Completes a change of a record with what follows from it, without storing it. */
  follow(before: VmRecord, changed: VmRecord): VmRecord {
    return withMemory(before, withEpochOfView(changed), this.#hasHypervisor);
  }

  /**
   * Makes a record durable, and then hands it to the rules in nftables and to dnsmasq. Call it with the VM's lock.
   *
   * @param from the record that was changed, if that is not the stored one
   * @returns the record as it was stored; see {@link follow}
   * @throws PoolError `data_io`
   */
  async put(changed: VmRecord, from?: VmRecord): Promise<VmRecord> {
    const before = this.#records.get(changed.id);
    const record = this.follow(from ?? before ?? newRecord(changed.id), changed);
    const after = isEmpty(record) ? undefined : record;
    const isChanged = JSON.stringify(before) !== JSON.stringify(after);
    if (isChanged || this.#unsaved.has(record.id)) await this.#folder.writeVm(record.id, after);
    this.#unsaved.delete(record.id);
    if (isChanged && this.#filter) await this.#filter.setRecord(record);
    if (after) this.#records.set(record.id, after);
    else this.#records.delete(record.id);
    if (isChanged) this.#publish(before, record);
    if (isChanged && this.#replies) await this.#replies.admit(record);
    return record;
  }

  /** Hands a record to dnsmasq although it cannot be written; the next {@link put} writes it. It must not add an address. */
  putUnsaved(record: VmRecord): VmRecord {
    void this.#filter?.setRecord(record);
    this.#publish(this.#records.get(record.id), record);
    this.#records.set(record.id, record);
    this.#unsaved.add(record.id);
    return record;
  }

  /** Resolves when the changes that are under way have ended. */
  async idle(): Promise<void> {
    await Promise.all([...this.#mutexes.values()].map((mutex) => mutex.waitForUnlock()));
  }

  #publish(before: VmRecord | undefined, after: VmRecord): void {
    this.#changes++;
    this.#book.changeVm(before, after);
  }
}
