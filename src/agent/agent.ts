import { MAX_ADDRESSES, type MissingVm } from '../api/schemas/hosts.ts';
import type { Client, Vm } from '../client/client.ts';
import { Dnsmasq } from '../dnsmasq/dnsmasq.ts';
import { readOwnAddresses } from '../dnsmasq/interfaces.ts';
import type { Log } from '../dnsmasq/keeper.ts';
import { packageVersion } from '../host/version.ts';
import { nearestHostName } from '../net/host-name.ts';
import { sleep } from '../retry.ts';
import { shellWord } from '../shell-quote.ts';
import { AddressBook } from './address-book.ts';
import { withEntries } from './entries.ts';
import { Follower } from './follower.ts';
import { takeForcedNotes } from './forced/notes.ts';
import { entriesOnRecord } from './forced/records.ts';
import { ForcedReporter } from './forced/reporter.ts';
import { GuestReporter } from './guests/guest-reporter.ts';
import { keptHolds, withImages, withRun, withSavedImage } from './memory.ts';
import { Ownership } from './ownership.ts';
import { type Peers, withoutLoan } from './peers.ts';
import { Reconciler } from './reconciler.ts';
import { type Image, type ImageName, isLive, type Place, type VmRecord, type VmState } from './record.ts';
import { Records } from './records.ts';
import { type HostState, Reporter } from './reporter.ts';
import { type DhcpServer, Segment } from './segment.ts';
import type { AgentSettings, Binding } from './settings.ts';
import { type LocalNic, type LocalVm, type Served, type StartOptions, Starts } from './starts.ts';
import { type Folder, StateFolder } from './state-folder.ts';
import { isOnlyInBackup } from './unseen.ts';
import { UnservedNics } from './unserved-nics.ts';
import { Upkeep } from './upkeep.ts';
import { Observer } from './wire/observer.ts';

export type { LocalNic, LocalVm, Served };

/** How long the start of the agent waits for the service before it uses the cache; milliseconds. */
const FIRST_CONTACT_MS = 5000;

export interface KnownVm {
  readonly id: string;
  readonly state: VmState;
  readonly vm: Vm;
  /** The NICs that are served. */
  readonly nics: readonly LocalNic[];
  readonly images: readonly Image[];
  /** Whether the agent waits to learn whether the VM exists, or which images it has; see {@link Agent.inspect}. */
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
  /** Whether the pool has released all its addresses, and only holds them. */
  readonly isReleased: boolean;
}

/** One comparison of all VMs with the hypervisor. */
export interface Inspection {
  /** Call it before {@link images}, which lets the agent confirm holds. */
  readonly nics: UnservedNics['update'];
  /**
   * Call it with all images of a VM, after its state has been reported, unless a hook has run for it since the inspection began.
   *
   * @param isStarting whether its start can still fail
   */
  images(id: string, images: readonly ImageName[], isStarting?: boolean): Promise<void>;
  /** Call it when all VMs have been compared. @param missing those that are kept although the hypervisor lacks them */
  complete(missing?: readonly MissingVm[]): void;
}

export interface AgentStatus {
  readonly host: string;
  /** The version of ippool. Agents of the first releases report none. */
  readonly version?: string;
  /** With several nodes, the one in use. */
  readonly server: string;
  readonly is_connected: boolean;
  /** Those of the connection and of VMs, each with its remedy. */
  readonly problems: readonly string[];
  readonly vms: number;
  readonly bindings: readonly {
    readonly dnsmasq: string;
    readonly libvirt_network?: string | undefined;
    readonly bridge?: string | undefined;
    /** CIDRs. */
    readonly networks: readonly string[];
    readonly problem: string | null;
  }[];
}

interface AgentOptions {
  readonly client: Client;
  readonly log: Log;
  /** Milliseconds since 1970. */
  readonly now: () => number;
  /** Whether a hypervisor reports its VMs and calls {@link Agent.inspect}. Otherwise, the agent knows nothing about guests. */
  readonly hasHypervisor: boolean;
  /** See {@link ./machine.ts}. */
  readonly machine?: readonly string[];
  /** For a simulation: instead of the real folder, dnsmasq, and network interfaces. */
  readonly folder?: Folder;
  readonly dnsmasqOf?: (binding: Binding) => DhcpServer;
  readonly ownAddresses?: () => readonly string[];
}

/** What is opened before the agent is made. */
interface Parts {
  readonly folder: Folder;
  readonly book: AddressBook;
  readonly ownership: Ownership;
}

/**
 * Serves the VMs of one hypervisor through dnsmasq, whatever the kind of hypervisor.
 *
 *     hypervisor ──► Starts ─────┐                  ┌──► StateFolder
 *                                ├──► Records ──────┤
 *     feed ──► Follower ──► Reconciler              └──► AddressBook ──► Segment ──► dnsmasq
 *
 * The calls for one VM take effect in their order. Those that return nothing ignore unknown VMs, and work without the service,
 * which learns of them later.
 */
export class Agent {
  readonly settings: AgentSettings;
  readonly #client: Client;
  readonly #folder: Folder;
  readonly #book: AddressBook;
  readonly #ownership: Ownership;
  readonly #log: Log;
  readonly #records: Records;
  readonly #reporter: Reporter;
  readonly #reconciler: Reconciler;
  readonly #follower: Follower;
  readonly #starts: Starts;
  readonly #now: () => number;
  readonly #readAddresses: () => readonly string[];
  readonly #stopped = new AbortController();
  readonly #upkeep: Upkeep;
  readonly #observer: Observer;
  readonly #guests: GuestReporter;
  readonly #forced: ForcedReporter;
  readonly #unserved: UnservedNics;
  #peers: Peers | undefined;
  #keepingUp: Promise<unknown> | undefined;
  #missing: readonly MissingVm[] = [];
  /** The IDs of the VMs that the last inspection has covered. */
  #inspected: ReadonlySet<string> = new Set();

  private constructor(settings: AgentSettings, options: AgentOptions, parts: Parts) {
    const { folder, book } = parts;
    const records = new Records({ ...options, ...parts });
    const hosts = options.client.hosts.as({ version: packageVersion(), machine: options.machine ?? [] });
    const shared = {
      ...options,
      ...parts,
      hosts,
      host: settings.host,
      records,
      state: () => this.#state(),
      peers: () => this.#peers,
    };
    const reporter = new Reporter({
      ...shared,
      ownAddresses: () => this.#ownAddresses(),
      checkedAfter: () => this.#follower.checkedAfter,
      disputed: () => this.#reconciler.disputed,
      onChange: () => this.#follower.restart(),
    });
    const reconciler = new Reconciler({ ...shared, reporter });
    const follower = new Follower({ ...shared, reporter, reconciler });
    this.settings = settings;
    this.#now = options.now;
    this.#readAddresses = options.ownAddresses ?? (() => readOwnAddresses().map(({ ip }) => ip));
    this.#client = options.client;
    this.#folder = folder;
    this.#book = book;
    this.#ownership = parts.ownership;
    this.#log = options.log;
    this.#records = records;
    this.#reporter = reporter;
    this.#reconciler = reconciler;
    this.#follower = follower;
    this.#guests = new GuestReporter(shared);
    this.#starts = new Starts({ ...shared, reporter, reconciler, follower, guests: this.#guests });
    this.#unserved = new UnservedNics(records, book.segments);
    this.#forced = new ForcedReporter({ ...shared, reconciler, unservedNics: this.#unserved });
    this.#upkeep = new Upkeep({
      ...shared,
      forced: this.#forced,
      reporter,
      reconciler,
      follower,
      unservedNics: this.#unserved,
    });
    this.#observer = new Observer({ ...shared, segments: book.segments.filter(({ binding }) => binding.observe) });
  }

  /**
   * Resolves when the files of dnsmasq are repaired: from the pool, or from the cache if the service is unreachable.
   *
   * @throws PoolError `usage`, `data_locked`, `data_io` if a folder cannot be used
   */
  static async open(settings: AgentSettings, options: AgentOptions): Promise<Agent> {
    const { log, machine = [], dnsmasqOf = openDnsmasq } = options;
    const segments: Segment[] = [];
    let folder: Folder | undefined;
    let agent: Agent;
    try {
      for (const binding of settings.bindings) segments.push(new Segment(binding, await dnsmasqOf(binding), log));
      folder = options.folder ?? (await StateFolder.open(settings.state_dir, log));
      const book = new AddressBook(segments, folder, log);
      const ownership = await Ownership.open(folder, machine, (isForeign) => book.serveStopped(!isForeign));
      agent = new Agent(settings, options, { folder, book, ownership });
    } catch (error) {
      folder?.close();
      await Promise.all(segments.map(({ keeper }) => keeper.close()));
      throw error;
    }
    await agent.#begin();
    return agent;
  }

  /** Serves a VM that starts. It releases nothing. @throws ApiError, PoolError with a message for the user of the hypervisor */
  async start(vm: LocalVm, options: StartOptions = {}): Promise<Served> {
    const served = await this.#starts.serve(vm, { reason: 'start', ...options });
    this.#guests.started(vm.id, options);
    return served;
  }

  /** Logs that a hook has refused a start, and tells the service, even after an outage. @param text what the user is shown */
  refused(vm: LocalVm, text: string): void {
    this.#guests.refused(vm, text);
  }

  /** Logs what would have refused a start that is forced. */
  overridden({ id }: LocalVm, text: string): void {
    this.#log.warn(`VM ${id} starts by force, despite this problem: ${text}`);
  }

  /** The addresses that a forced start gets if the service does not grant it. */
  addressesOnRecord(id: string): string[] {
    const record = this.#records.find(id);
    return record ? entriesOnRecord(record, this.#book, this.#now()).map(({ ip }) => ip) : [];
  }

  /** Whether the cache or the service knows this host with other hardware. */
  get isOtherMachine(): boolean {
    return this.#ownership.isForeign;
  }

  /** Lets the VMs in the cache start on this machine, whichever one the service takes for this host. @throws PoolError `data_io` */
  acceptHardware(): Promise<void> {
    this.#log.warn(`An operator has accepted this machine as host ${this.settings.host}`);
    return this.#ownership.vouch();
  }

  /** Serves a VM that begins to migrate to this host. {@link running} or {@link stopped} ends the migration. @throws as {@link start} */
  receive(vm: LocalVm): Promise<Served> {
    return this.#starts.serve(vm, { reason: 'migrate' });
  }

  /** Serves further NICs of a VM that runs. For those that are served already, it sends no request. @throws as {@link start} */
  addNic(vm: LocalVm): Promise<Served> {
    return this.#starts.serve(vm, { reason: 'attach' });
  }

  /** Links a stopped domain to the VM that a user has entered for this host with one of its MACs. It allocates nothing. */
  async link(vm: LocalVm): Promise<void> {
    if (this.#follower.isConnected) await this.#starts.link(vm);
  }

  /** Releases the addresses of a NIC that the VM has lost for good. */
  async removeNic(id: string, mac: string): Promise<void> {
    await this.#change(id, ({ news }) => ({
      news: { ...news, removedMacs: [...new Set([...(news.removedMacs ?? []), mac])] },
    }));
    await this.#tell(id);
  }

  /** Notes that a VM runs here. A migration to this host is complete. */
  async running(id: string): Promise<void> {
    await this.#change(id, ({ state, news, epoch }) => {
      // The higher epoch lets this host win against the source if a restore loses the migration.
      return {
        state: 'running',
        ...(state === 'incoming' && { news: { ...news, hasArrived: true }, epoch: epoch + 1 }),
      };
    });
    await this.#tell(id);
  }

  /**
   * Notes that a VM does not run here. It keeps its addresses; a migration to this host is aborted.
   *
   * @param mayHaveLeft whether its guest may have migrated away. The VM then needs the service to start, until {@link explain} is called
   */
  async stopped(id: string, { mayHaveLeft = false }: { readonly mayHaveLeft?: boolean } = {}): Promise<void> {
    await this.#change(id, (record) => ({
      state: 'stopped',
      ...(record.state === 'incoming' && { dhcp: [] }),
      ...(mayHaveLeft && isLive(record) && { isStopUnexplained: true }),
    }));
    void this.#tell(id);
  }

  /** Notes what has become of the guest of a stopped VM. After a migration, only the service can let it start here again. */
  explain(id: string, ending: 'migrated' | 'saved' | 'ended'): Promise<void> {
    return this.#change(id, (record) => {
      if (record.state !== 'stopped') return {};
      const explained = { ...(ending === 'saved' ? withSavedImage(record) : record), isStopUnexplained: undefined };
      return ending === 'migrated' ? { ...explained, hasDeparted: true } : explained;
    });
  }

  /** Call it before the hypervisor is asked for its VMs. Until one inspection is complete, the agent confirms and releases nothing. */
  inspect(): Inspection {
    const before = new Map(this.#records.all.map(({ id, unchecked }) => [id, unchecked]));
    return {
      nics: (running, exists) => this.#unserved.update(running, exists),
      images: async (id, images, isStarting) => {
        // A running guest may have been put into a snapshot after the list was made.
        await this.#change(id, (record) =>
          withImages(
            isStarting ? record : withRun(record),
            images,
            isLive(record) ? (before.get(record.id) ?? []) : record.unchecked,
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

  /** Releases a VM that is neither defined nor running here, if this host is its holder. One that is migrating away is handed over. */
  async release(id: string): Promise<void> {
    await this.#change(id, () => ({ state: 'deleted' }));
    await this.#tell(id);
  }

  /** Notes whether a VM keeps its addresses although the hypervisor lacks it, so that this decision outlives a restart. */
  setMissing(id: string, isMissing: boolean): Promise<void> {
    return this.#change(id, () => ({ isMissing: isMissing || undefined }));
  }

  /** @param bootId that of the host, for a VM that runs without a definition; undefined for any other */
  setTransient(id: string, bootId: string | undefined): Promise<void> {
    return this.#change(id, () => ({ transientInBoot: bootId }));
  }

  /** Passes on a name that differs from the one that the hypervisor reported last. */
  async rename(id: string, name: string): Promise<void> {
    const hostname = nearestHostName(name);
    await this.#change(id, (record) => {
      if (hostname === undefined || hostname === record.hostname) return {};
      return { hostname, news: { ...record.news, isRenamed: true } };
    });
    await this.#tell(id);
  }

  /** Call it before the first inspection, if other hosts can start the VMs of this one without the service. */
  shareWith(peers: Peers): void {
    this.#peers = peers;
  }

  /** Stops serving the addresses of a peer to a VM that no longer runs here. */
  async returnLoan(id: string): Promise<void> {
    await this.#change(id, withoutLoan);
    if (this.isConnected) await this.reconcile(id);
  }

  /** Compares a VM with the service. It never fails. */
  reconcile(id: string): Promise<void> {
    return this.#reconciler.reconcile(id);
  }

  /** Runs a task during which the record of a VM does not change, and none of its holds is confirmed. */
  withRecord<T>(id: string, task: (record: VmRecord) => Promise<T>): Promise<T> {
    return this.#records.lock(id, task);
  }

  /** Resolves when no dnsmasq serves an entry that was removed. @throws Error if one may */
  withdrawn(): Promise<void> {
    return this.#reconciler.withdraw();
  }

  /** Reports to the service now. @throws ApiError, Unreachable */
  async report(): Promise<void> {
    await this.#reporter.report();
  }

  get isConnected(): boolean {
    return this.#follower.isConnected;
  }

  get(id: string): KnownVm | undefined {
    const record = this.#records.find(id);
    return record && this.#knownVm(record);
  }

  list(): KnownVm[] {
    return this.#records.all.map((record) => this.#knownVm(record));
  }

  /** Whether an address is in the networks of a binding. */
  isInBinding(binding: Binding, place: Place): boolean {
    return this.#book.segments.some((segment) => segment.binding === binding && segment.includes(place));
  }

  status(): AgentStatus {
    const { isConnected, problem } = this.#follower;
    const { server } = this.settings;
    return {
      host: this.settings.host,
      version: packageVersion(),
      server: typeof server === 'string' ? server : this.#client.server,
      is_connected: isConnected,
      problems: problem === undefined ? [...this.#reconciler.problems, ...this.#forced.problems] : [problem],
      vms: this.#records.all.length,
      bindings: this.#book.segments.map(({ binding: { dnsmasq, libvirt_network, bridge }, networks, problems }) => ({
        dnsmasq,
        libvirt_network,
        bridge,
        networks: networks.map(({ cidr }) => cidr),
        problem: problems.length === 0 ? null : problems.join('. '),
      })),
    };
  }

  /** The files of dnsmasq stay, so guests keep renewing their leases. */
  async close(): Promise<void> {
    this.#stopped.abort();
    this.#reconciler.close();
    await Promise.all([this.#follower.stop(), this.#keepingUp]);
    await this.#records.idle();
    await this.#book.save();
    await Promise.all(this.#book.segments.map(({ keeper }) => keeper.close()));
    this.#folder.close();
  }

  async #begin(): Promise<void> {
    // This comes before the feed, which would take the addresses from a VM that seems to be stopped.
    await takeForcedNotes({
      folder: this.#folder,
      book: this.#book,
      records: this.#records,
      now: this.#now,
      log: this.#log,
    }).catch((error: unknown) => this.#log.warn((error as Error).message));
    const contacted = new AbortController();
    void this.#follower.start().then(() => contacted.abort());
    await sleep(FIRST_CONTACT_MS, contacted.signal);
    // Without the pool and the cache, existing files are the best that running guests have.
    const known = this.#book.segments.filter((segment) => this.#book.isRemembered || segment.isNew);
    await Promise.all(known.map(({ keeper }) => keeper.start()));
    const { signal } = this.#stopped;
    this.#keepingUp = Promise.all([
      this.#upkeep.run(signal),
      this.#guests.run(() => this.#follower.isConnected, signal),
      this.#observer.run(() => this.#follower.isConnected, signal),
    ]);
  }

  #change(id: string, changeOf: (record: VmRecord) => Partial<VmRecord>): Promise<void> {
    return this.#records.change(id, (record) => withEntries({ ...record, ...changeOf(record) }, this.#now()));
  }

  /** Tells the service the news of a VM. If it is unreachable, the next connection does. */
  async #tell(id: string): Promise<void> {
    const record = this.#records.find(id);
    if (record && this.#follower.isConnected && this.#reconciler.hasWork(record)) await this.#reconciler.reconcile(id);
  }

  /** It includes those outside the known networks, so that the report which finds a new network also protects them there. */
  #ownAddresses(): string[] {
    const all = this.#readAddresses();
    const served = all.filter((ip) =>
      this.#book.segments.some((segment) => segment.includes({ vrf: segment.vrf, ip })),
    );
    return [...new Set([...served, ...all])].slice(0, MAX_ADDRESSES);
  }

  #state(): HostState {
    const { all, areChecked } = this.#records;
    const unchecked = ({ view }: VmRecord): HostState['kept'] =>
      view.held.map(({ id }) => ({ id, by: 'unchecked' as const }));
    return {
      problems: [
        ...this.#book.segments.flatMap(({ dnsmasqProblems }) => dnsmasqProblems),
        ...this.#reconciler.problems,
        ...this.#forced.problems,
      ],
      addresses: this.#ownAddresses(),
      subnets: this.#book.segments.flatMap(({ vrf, coverage }) => coverage.map((each) => ({ vrf, ...each }))),
      kept: all.flatMap(areChecked ? keptHolds : unchecked),
      unserved: this.#unserved.all,
      peers: this.settings.hypervisor === 'proxmox' || this.#peers ? [...(this.#peers?.names ?? [])] : undefined,
      reports_guests: this.#guests.isWorking,
      missing: [
        ...this.#missing.filter(({ vm_id }) => this.#records.find(vm_id)),
        ...all.filter((record) => isOnlyInBackup(record) && this.#inspected.has(record.id)).map(missingFromBackup),
      ],
    };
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
      isReleased: view.vm.nics.length === 0 && view.held.length > 0,
    };
  }
}

function missingFromBackup({ id }: VmRecord): MissingVm {
  const remedy = `A restored backup has brought it back. If it was deleted after that backup, run ippool vm delete ${shellWord(id)}`;
  return { vm_id: id, remedy };
}

/** @throws PoolError as {@link Dnsmasq.open} */
function openDnsmasq({ dnsmasq, pid_file, leases_file }: Binding): Promise<DhcpServer> {
  return Dnsmasq.open(dnsmasq, { pidFile: pid_file, leasesFile: leases_file });
}
