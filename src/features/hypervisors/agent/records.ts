import { Mutex } from 'async-mutex';
import type { TextLog } from '../../../base/text-log.ts';
import { foldVm } from '../../../base/uuid.ts';
import type { AddressBook } from './address-book.ts';
import { UnansweredStarts } from './attempts.ts';
import { addedOf, hasLostSince, onlyGuarded, withEntries, withoutEntries } from './entries.ts';
import type { PortFilter } from './filter/filter.ts';
import { LostAddresses } from './lost-addresses.ts';
import { withMemory, withPossibleLease, withPossibleRun } from './memory.ts';
import { includes, isEmptyRecord, isLive, newRecord, ranHereLast, type VmRecord } from './record.ts';
import type { ReplyFilter } from './shared-dhcp/reply-filter.ts';
import type { AgentFolder } from './state-folder.ts';
import { withEpochOfView, withoutPreviousGuest, withoutRemovedNics } from './transitions.ts';

interface RecordsOptions {
  readonly host: string;
  readonly folder: AgentFolder;
  readonly book: AddressBook;
  readonly filter?: PortFilter | undefined;
  readonly replies?: ReplyFilter | undefined;
  /** Whether a hypervisor reports the VMs of this host. */
  readonly hasHypervisor: boolean;
  readonly log: TextLog;
  /** Milliseconds since 1970. */
  readonly now: () => number;
}

const EFFECT_OF_UNSAVED = 'Until then, VMs start only with unchanged addresses, and released addresses stay held';

/** The VMs of this host: in memory, in the state folder, and in the entries of dnsmasq. */
export class Records {
  readonly attempts = new UnansweredStarts();
  readonly lost: LostAddresses;
  readonly #records = new Map<string, VmRecord>();
  readonly #mutexes = new Map<string, Mutex>();
  /** For each record that is newer than its file: the record in the file, and the reason why the write has failed. */
  readonly #unsaved = new Map<string, { readonly saved: VmRecord; readonly cause: string }>();
  readonly #options: RecordsOptions;
  /** Whether the records have been compared with the hypervisor since the agent started. Until then, nothing is confirmed or released. */
  areChecked: boolean;
  #changes = 0;

  constructor(options: RecordsOptions) {
    const { folder, book, hasHypervisor, now } = options;
    this.#options = options;
    this.lost = new LostAddresses(options);
    this.areChecked = !hasHypervisor;
    for (const saved of folder.readVms()) {
      const resumed = hasHypervisor ? withoutRemovedNics(saved) : saved;
      const record = this.follow(saved, withEntries(isLive(saved) ? resumed : onlyGuarded(resumed), now()));
      // Attempts are not saved. A VM without addresses may have had one, even if its record also has holds, images, or a former guest.
      const mayBeAttempt = (saved.state === 'stopped' || isLive(saved)) && saved.view.vm.nics.length === 0;
      if (mayBeAttempt || isEmptyRecord(saved)) this.attempts.add(saved.id);
      this.#records.set(record.id, record);
      book.changeVm(undefined, record);
    }
    this.lost.catchUp((id) => this.#current(id));
  }

  get all(): VmRecord[] {
    return [...this.#records.values()];
  }

  /** A counter that increases whenever a record changes. */
  get changes(): number {
    return this.#changes;
  }

  /** Why some records are not in the state folder, with the remedy. */
  get problems(): string[] {
    const [first] = this.#unsaved.values();
    return first ? [`${first.cause}. ${EFFECT_OF_UNSAVED}`] : [];
  }

  isSaved(id: string): boolean {
    return !this.#unsaved.has(id);
  }

  /**
   * Whether the agent may confirm a VM's holds and release its addresses. The record must be on disk first, because after a crash the agent
   * would serve the addresses again from the older file.
   */
  mayGiveUp(id: string): boolean {
    return this.areChecked && this.isSaved(id);
  }

  find(id: string): VmRecord | undefined {
    return this.#records.get(foldVm(id));
  }

  /** Runs the changes of one VM in the order of their calls. @param change gets an empty record for an unknown VM */
  async lock<T>(vmId: string, change: (record: VmRecord) => Promise<T>): Promise<T> {
    const id = foldVm(vmId);
    const mutex = this.#mutexes.getOrInsertComputed(id, () => new Mutex());
    try {
      return await mutex.runExclusive(() => change(this.#current(id)));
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

  /** Returns a changed record with its derived fields updated (the epoch and the memory of guests), without storing it. */
  follow(before: VmRecord, changed: VmRecord): VmRecord {
    // Until the hypervisor has been asked, a stopped VM may in fact be running: the agent's previous run may have allowed a start that it
    // could not save.
    const after = this.areChecked ? changed : withPossibleRun(before, changed);
    return withMemory(before, withEpochOfView(this.#withLeasesOfFormerId(after)), this.#options.hasHypervisor);
  }

  /**
   * Makes a record durable, and then hands it to the rules in nftables and to dnsmasq. Call it with the VM's lock.
   *
   * @param from the record that was changed, if that is not the stored one
   * @returns the record as it was stored; see {@link follow}
   * @throws PoolError `data_io`; nothing has changed then
   */
  async putDurably(changed: VmRecord, from = this.#current(changed.id)): Promise<VmRecord> {
    const record = this.follow(from, changed);
    await this.#write(record);
    return this.#apply(record);
  }

  /**
   * Like {@link putDurably}, but a record that cannot be written still takes effect, except for its new guarded addresses (see `addedOf`).
   * Those take effect once {@link saveAgain} succeeds.
   *
   * @throws PoolError `data_io`, only while the agent is replacing a lost cache
   */
  async put(changed: VmRecord, from = this.#current(changed.id)): Promise<VmRecord> {
    const { host, folder, book, log } = this.#options;
    const { id } = changed;
    const record = this.follow(from, changed);
    try {
      await this.#write(record);
    } catch (error) {
      const added = addedOf(changed, this.#current(id));
      // Fail while a lost cache is being rebuilt. Otherwise, the rebuilt cache would lack these entries, and dnsmasq would stop serving
      // them to running guests.
      if (added.length > 0 && !book.isComplete) throw error;
      const { message: cause } = error as Error;
      if (this.#unsaved.size === 0) log.warn(`${cause}. ${EFFECT_OF_UNSAVED}`);
      const saved = this.#unsaved.get(id)?.saved ?? this.#current(id);
      const unsaved = this.follow(from, withoutEntries(changed, added));
      this.#unsaved.set(id, { saved, cause });
      await folder.setOutdated(id, !ranHereLast(unsaved, host) || hasLostSince(unsaved, saved));
      return this.#apply(unsaved);
    }
    return this.#apply(record);
  }

  /** Tries again to write the records that are newer than their files. @throws as {@link put} */
  async saveAgain(): Promise<void> {
    for (const id of [...this.#unsaved.keys()]) {
      await this.lock(id, (record) => this.put(withEntries(record, this.#options.now())));
    }
  }

  /** Call it before a start. If the VM has no addresses yet, its record is kept until {@link endAttempt}; see attempts.ts. */
  beginAttempt(vmId: string): Promise<void> {
    return this.lock(vmId, async (record) => {
      // No attempt is needed while a lost cache is being rebuilt, because the agent then treats all VMs of its host as its own.
      if (record.view.vm.nics.length > 0 || !this.#options.book.isComplete) return;
      this.attempts.add(record.id);
      await this.put(isLive(record) ? record : withoutPreviousGuest(record));
    });
  }

  async endAttempt(vmId: string): Promise<void> {
    if (!this.attempts.has(foldVm(vmId))) return;
    await this.lock(vmId, async (record) => this.attempts.delete(record.id) && this.put(record));
  }

  /** Resolves when the changes that are under way have ended. */
  async idle(): Promise<void> {
    await Promise.all([...this.#mutexes.values()].map((mutex) => mutex.waitForUnlock()));
  }

  #current(id: string): VmRecord {
    return this.#records.get(id) ?? newRecord(id);
  }

  /**
   * Notes the held addresses that dnsmasq still offers to a guest under its VM's former ID (see core/pool/owner/link.ts). The guest may
   * lease one, and be saved with it, before the reconciler has updated that ID's record.
   */
  #withLeasesOfFormerId(record: VmRecord): VmRecord {
    if (!isLive(record)) return record;

    const { id, view, dhcp, forcedStarts } = record;
    // A guest that was started by force may have NICs without an entry.
    const macs = [...dhcp.map(({ mac }) => mac), ...(forcedStarts?.at(-1)?.macs ?? [])];
    const entries = view.held.flatMap((held) =>
      this.#options.book
        .usersOf(held)
        .filter((other) => other.id !== id && other.state === 'unknown')
        .flatMap((former) => former.dhcp.filter((entry) => includes([held], entry) && macs.includes(entry.mac))),
    );
    return entries.reduce(withPossibleLease, record);
  }

  #isNeedless(record: VmRecord): boolean {
    return isEmptyRecord(record) && !this.attempts.has(record.id);
  }

  #isChanged(record: VmRecord): boolean {
    return (
      JSON.stringify(this.#records.get(record.id)) !== JSON.stringify(this.#isNeedless(record) ? undefined : record)
    );
  }

  async #write(record: VmRecord): Promise<void> {
    if (this.isSaved(record.id) && !this.#isChanged(record)) return;
    await this.#options.folder.writeVm(record.id, this.#isNeedless(record) ? undefined : record);
    if (this.#unsaved.delete(record.id)) this.#changes++;
  }

  async #apply(record: VmRecord): Promise<VmRecord> {
    const { book, filter, replies } = this.#options;
    const before = this.#records.get(record.id);
    const isChanged = this.#isChanged(record);
    if (isChanged && filter) await filter.setRecord(record);
    if (this.#isNeedless(record)) this.#records.delete(record.id);
    else this.#records.set(record.id, record);
    if (!isChanged) return record;
    this.#changes++;
    book.changeVm(before, record);
    this.lost.update(before, record);
    if (replies) await replies.admit([record]);
    return record;
  }
}
