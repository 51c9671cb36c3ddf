import type { Client, Vm } from '../client/client.ts';
import type { Log } from '../dnsmasq/keeper.ts';
import { nearestHostName } from '../net/host-name.ts';
import { sleep } from '../retry.ts';
import { AddressBook } from './address-book.ts';
import { Follower } from './follower.ts';
import { Reconciler } from './reconciler.ts';
import { Records } from './records.ts';
import { isRenewalDue, type Place, type VmRecord, type VmState, withEntries } from './record.ts';
import { Reporter } from './reporter.ts';
import { Segment } from './segment.ts';
import type { AgentSettings, Binding } from './settings.ts';
import { type LocalNic, type LocalVm, type Served, Starts } from './starts.ts';
import { StateFolder } from './state-folder.ts';

export type { LocalNic, LocalVm, Served };

/** How long the start of the agent waits for the service before it uses the cache; milliseconds. */
const FIRST_CONTACT_MS = 5000;
/** How often unfinished work is retried, and expired addresses are removed; milliseconds. */
const UPKEEP_MS = 2000;
/** How often the agent reports although nothing has changed, and saves the DNS names; milliseconds. */
const REPORT_MS = 30_000;

export interface KnownVm {
  readonly id: string;
  readonly state: VmState;
  readonly vm: Vm;
  /** The NICs that are served. */
  readonly nics: readonly LocalNic[];
}

export interface AgentStatus {
  readonly host: string;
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
  readonly #folder: StateFolder;
  readonly #book: AddressBook;
  readonly #records: Records;
  readonly #reporter: Reporter;
  readonly #reconciler: Reconciler;
  readonly #follower: Follower;
  readonly #starts: Starts;
  readonly #now: () => number;
  readonly #stopped = new AbortController();
  #upkeep: Promise<void> | undefined;

  private constructor(settings: AgentSettings, options: AgentOptions, folder: StateFolder, segments: Segment[]) {
    const book = new AddressBook(segments, folder, options.log);
    const records = new Records(folder, book, options.now());
    const shared = { ...options, host: settings.host, book, records };
    const reporter = new Reporter({
      ...shared,
      problems: () => this.#problems(),
      recoveredFrom: () => (this.#reconciler.isSettled ? this.#follower.checkedAfter : undefined),
      onChange: () => this.#follower.restart(),
    });
    const reconciler = new Reconciler({ ...shared, reporter });
    const follower = new Follower({ ...shared, reporter, reconciler });
    this.settings = settings;
    this.#now = options.now;
    this.#folder = folder;
    this.#book = book;
    this.#records = records;
    this.#reporter = reporter;
    this.#reconciler = reconciler;
    this.#follower = follower;
    this.#starts = new Starts({ ...shared, reporter, reconciler, follower });
  }

  /**
   * Resolves when the files of dnsmasq are repaired: from the pool, or from the cache if the service is unreachable.
   *
   * @throws PoolError `usage`, `data_locked` if a folder cannot be used
   */
  static async open(settings: AgentSettings, options: AgentOptions): Promise<Agent> {
    const segments: Segment[] = [];
    let folder: StateFolder;
    try {
      for (const binding of settings.bindings) segments.push(await Segment.open(binding, options.log));
      folder = await StateFolder.open(settings.state_dir, options.log);
    } catch (error) {
      await Promise.all(segments.map(({ keeper }) => keeper.close()));
      throw error;
    }
    const agent = new Agent(settings, options, folder, segments);
    await agent.#begin();
    return agent;
  }

  /**
   * Serves a VM that starts. It releases nothing.
   *
   * @param force takes the VM from another host
   * @throws ApiError, PoolError with a message for the user of the hypervisor
   */
  start(vm: LocalVm, { force = false }: { readonly force?: boolean | undefined } = {}): Promise<Served> {
    return this.#starts.serve(vm, { reason: 'start', force });
  }

  /** Serves a VM that begins to migrate to this host. {@link running} or {@link stopped} ends the migration. @throws as {@link start} */
  receive(vm: LocalVm): Promise<Served> {
    return this.#starts.serve(vm, { reason: 'migrate' });
  }

  /** Serves further NICs of a VM that runs. For those that are served already, it sends no request. @throws as {@link start} */
  addNic(vm: LocalVm): Promise<Served> {
    return this.#starts.serve(vm, { reason: 'attach' });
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
    await this.#change(id, ({ state, news }) => {
      return { state: 'running', news: state === 'incoming' ? { ...news, hasArrived: true } : news };
    });
    await this.#tell(id);
  }

  /** Notes that a VM does not run here. It keeps its addresses; a migration to this host is aborted. */
  async stopped(id: string): Promise<void> {
    await this.#change(id, ({ state, dhcp }) => ({ state: 'stopped', dhcp: state === 'incoming' ? [] : dhcp }));
    void this.#tell(id);
  }

  /** Notes that the guest of a stopped VM has migrated to another host. Only the service can tell whether it may start here again. */
  departed(id: string): Promise<void> {
    return this.#change(id, () => ({ hasDeparted: true }));
  }

  /** Releases a VM that is neither defined nor running here, if this host is its holder. One that is migrating away is handed over. */
  async release(id: string): Promise<void> {
    await this.#change(id, () => ({ state: 'deleted' }));
    await this.#tell(id);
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
    return {
      host: this.settings.host,
      server: this.settings.server,
      is_connected: isConnected,
      problems: problem === undefined ? this.#reconciler.problems : [problem],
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
    await Promise.all([this.#follower.stop(), this.#upkeep]);
    await this.#records.idle();
    await this.#book.save();
    await Promise.all(this.#book.segments.map(({ keeper }) => keeper.close()));
    this.#folder.close();
  }

  async #begin(): Promise<void> {
    const contacted = new AbortController();
    void this.#follower.start().then(() => contacted.abort());
    await sleep(FIRST_CONTACT_MS, contacted.signal);
    // Without the pool and the cache, existing files are the best that running guests have.
    const known = this.#book.segments.filter((segment) => this.#book.isRemembered || segment.isNew);
    await Promise.all(known.map(({ keeper }) => keeper.start()));
    this.#upkeep = this.#keepUp();
  }

  async #keepUp(): Promise<void> {
    let reported = { at: this.#now(), problems: '' };
    while (await this.#pause()) {
      await this.#removeExpired().catch(() => undefined);
      if (!this.#follower.isConnected) continue;
      const due = this.#records.all.filter((record) => isRenewalDue(record, this.#now())).map(({ id }) => id);
      const ids = new Set([...this.#reconciler.unsettled, ...due]);
      await Promise.all([...ids].map((id) => this.#reconciler.reconcile(id)));
      const problems = this.#problems().join();
      const isDue = problems !== reported.problems || Math.abs(this.#now() - reported.at) >= REPORT_MS;
      if (!isDue && this.#reporter.restoredAt === undefined) continue;
      await this.#book.save();
      await this.#reporter.report().then(
        () => (reported = { at: this.#now(), problems }),
        () => this.#follower.restart(),
      );
    }
  }

  /** @returns whether the agent is still open */
  async #pause(): Promise<boolean> {
    await sleep(UPKEEP_MS, this.#stopped.signal);
    return !this.#stopped.signal.aborted;
  }

  /** Ends what ends by time, even while the service is unreachable. */
  async #removeExpired(): Promise<void> {
    const now = this.#now();
    for (const { id, dhcp, retired } of this.#records.all) {
      const isOver = ({ expires_at }: VmRecord['dhcp'][number]) => expires_at !== null && Date.parse(expires_at) <= now;
      if (!dhcp.some(isOver) && !retired.some(({ until }) => until <= now)) continue;
      await this.#change(id, () => ({}));
      await this.#tell(id);
    }
  }

  #change(id: string, changeOf: (record: VmRecord) => Partial<VmRecord>): Promise<void> {
    return this.#records.lock(id, async (record) => {
      if (this.#records.find(id)) await this.#records.put(withEntries({ ...record, ...changeOf(record) }, this.#now()));
    });
  }

  /** Tells the service the news of a VM. If it is unreachable, the next connection does. */
  async #tell(id: string): Promise<void> {
    const record = this.#records.find(id);
    if (record && this.#follower.isConnected && this.#reconciler.hasWork(record)) await this.#reconciler.reconcile(id);
  }

  #problems(): string[] {
    return [...this.#book.segments.flatMap(({ dnsmasqProblems }) => dnsmasqProblems), ...this.#reconciler.problems];
  }

  #knownVm({ id, state, view, dhcp }: VmRecord): KnownVm {
    const nics = this.#book.segments.flatMap((segment) => {
      const macs = new Set(dhcp.filter((entry) => segment.includes(entry)).map(({ mac }) => mac));
      return [...macs].map((mac) => ({ mac, binding: segment.binding }));
    });
    return { id, state, vm: view.vm, nics };
  }
}
