/*
 * The agent runs on each hypervisor. It gets each VM's addresses from the service, serves them through dnsmasq, and caches them so that
 * known VMs can start while the service is unreachable.
 *
 * The central type is `VmRecord` (`record.ts`), which is stored by `records.ts` and changed by the functions in `transitions.ts`. A
 * record's *view* is the service's description of the VM, and its *entries* are the addresses that dnsmasq serves. A *binding* in the
 * settings connects a bridge or libvirt network to ippool's networks. To follow a start, read `starts.ts`; for later changes, read
 * `known-vms.ts` (from the hypervisor) and `reconciler.ts` (with the service). The diagram at `Agent` shows how the parts are connected.
 */

import type { Client } from '../../../client/client.ts';
import { Dnsmasq } from '../dnsmasq/dnsmasq.ts';
import type { TextLog } from '../../../base/text-log.ts';
import { packageVersion } from '../../../base/process/version.ts';
import { sleep } from '../../../base/timing/retry.ts';
import { AddressBook } from './address-book.ts';
import { Claims } from './claims.ts';
import { PortFilter } from './filter/filter.ts';
import { FilterMonitor } from './filter/monitor.ts';
import type { Nft } from '../../../base/linux/nft.ts';
import type { FilterTable } from './filter/nftables.ts';
import { restartDnsmasqCommand } from './commands.ts';
import { readAccessFile } from './connect.ts';
import { FeedFollower } from './follower.ts';
import { takeForcedNotes } from './forced/notes.ts';
import { ForcedReporter } from './forced/reporter.ts';
import { GuestReporter } from './guests/guest-reporter.ts';
import type { AttachedPort } from './guests/ports.ts';
import { StartGate } from './hooks/start-gate.ts';
import { KnownVms } from './known-vms.ts';
import { AgentNotes } from './notes.ts';
import { Ownership } from './ownership.ts';
import type { Peers } from './peers.ts';
import { ServiceReconciler } from './reconciler.ts';
import { Records } from './records.ts';
import { Reporter } from './reporter.ts';
import { RunningGuests } from './running-guests.ts';
import { Segment, type SegmentDnsmasq } from './segment.ts';
import type { AgentSettings, Binding } from './settings.ts';
import { ReplyFilter } from './shared-dhcp/reply-filter.ts';
import { Starts } from './starts.ts';
import { type AgentFolder, StateFolder } from './state-folder.ts';
import { type AgentStatus, StatusCollector } from './status.ts';
import { connectionOf } from './successor.ts';
import { UnservedNics } from './unserved-nics.ts';
import { Upkeep } from './upkeep.ts';
import { Observer } from './wire/observer.ts';

export type { KnownVm, VmInspection } from './known-vms.ts';
export type { LocalNic, LocalVm } from './local-vm.ts';
export type { Served } from './starts.ts';

/** How long the start of the agent waits for the service before it uses the cache; milliseconds. */
const FIRST_CONTACT_MS = 5000;

interface AgentOptions {
  readonly client: Client;
  readonly log: TextLog;
  /** Milliseconds since 1970. */
  readonly now: () => number;
  /** Whether a hypervisor reports its VMs and calls {@link KnownVms.inspect}. Otherwise, the agent knows nothing about guests. */
  readonly hasHypervisor: boolean;
  /** The hashed hardware IDs (DMI UUID and MACs) that identify this machine; see {@link ./machine.ts}. */
  readonly machine?: readonly string[];
  /** Where the port filter keeps its rules. Undefined if no binding has a filter. */
  readonly table?: FilterTable | undefined;
  /** Runs nft for the agent's other tables. */
  readonly nft?: Nft | undefined;
  /** A simulation sets these four options to replace the real folder, dnsmasq, and network interfaces. */
  readonly folder?: AgentFolder;
  readonly dnsmasqOf?: (binding: Binding) => SegmentDnsmasq;
  readonly ports?: () => readonly AttachedPort[];
  readonly ownAddresses?: () => readonly string[];
}

/** The parts that are opened before the agent is constructed. */
interface Parts {
  readonly folder: AgentFolder;
  readonly book: AddressBook;
  readonly ownership: Ownership;
}

/**
 * Connects, starts, and stops the parts that serve the VMs of one hypervisor through dnsmasq, whatever the kind of hypervisor.
 *
 *     hook ──► StartGate ──► Starts ───┐               ┌──► StateFolder
 *     hypervisor ──► KnownVms ─────────┼──► Records ───┤
 *     feed ──► Follower ──► Reconciler ┘               └──► AddressBook ──► Segment ──► dnsmasq
 */
export class Agent {
  readonly settings: AgentSettings;
  readonly gate: StartGate;
  readonly starts: Starts;
  readonly vms: KnownVms;
  readonly records: Records;
  readonly book: AddressBook;
  readonly ownership: Ownership;
  readonly reporter: Reporter;
  readonly reconciler: ServiceReconciler;
  readonly guests: GuestReporter;
  readonly filter: PortFilter | undefined;
  readonly #monitor: FilterMonitor | undefined;
  readonly #replies: ReplyFilter | undefined;
  readonly #folder: AgentFolder;
  readonly #notes: AgentNotes;
  readonly #follower: FeedFollower;
  readonly #status: StatusCollector;
  readonly #upkeep: Upkeep;
  readonly #observer: Observer;
  readonly #stopped = new AbortController();
  #peers: Peers | undefined;
  #keepingUp: Promise<unknown> | undefined;

  private constructor(settings: AgentSettings, options: AgentOptions, parts: Parts) {
    const { folder, book } = parts;
    const filter = options.table && new PortFilter(options.table, book.segments, options.log);
    const { nft } = options;
    const keepsDhcp = nft && settings.bindings.some(({ keep_dhcp }) => keep_dhcp);
    const replies = keepsDhcp ? new ReplyFilter({ ...options, nft, book, records: () => this.records }) : undefined;
    const records = new Records({ ...options, ...parts, host: settings.host, filter, replies });

    const keeper = new AgentNotes(folder, connectionOf(settings, readAccessFile(settings, 'ca_file')));
    const hosts = options.client.hosts.as({ version: packageVersion(), machine: options.machine ?? [], keeper });
    const shared = {
      ...options,
      ...parts,
      hosts,
      host: settings.host,
      records,
      running: new RunningGuests(),
      state: () => this.#status.forService(),
      peers: () => this.#peers,
    };

    const reporter = new Reporter({
      ...shared,
      settings,
      ownAddresses: () => this.#status.ownAddresses(),
      checkedAfter: () => this.#follower.checkedAfter,
      disputed: () => this.reconciler.disputed,
      onChange: () => {
        void filter?.refresh();
        this.#follower.restart();
      },
    });
    const reconciler = new ServiceReconciler({ ...shared, reporter });
    const guests = new GuestReporter(shared);
    const follower = new FeedFollower({ ...shared, reporter, reconciler, onCaughtUp: () => guests.repeatAll() });

    const unservedNics = new UnservedNics(records, book.segments);
    this.gate = new StartGate({ ...shared, guests });
    this.starts = new Starts({ ...shared, reporter, reconciler, follower, guests, gate: this.gate });
    const claims = new Claims({ ...shared, starts: this.starts });
    const forced = new ForcedReporter({ ...shared, reconciler, unservedNics, claims });
    const all = { ...shared, reporter, reconciler, follower, guests, unservedNics, claims, forced };

    this.settings = settings;
    this.vms = new KnownVms(all);
    this.records = records;
    this.book = book;
    this.ownership = parts.ownership;
    this.reporter = reporter;
    this.reconciler = reconciler;
    this.guests = guests;
    this.#folder = folder;
    this.#notes = keeper;
    this.#follower = follower;
    this.filter = filter;
    this.#replies = replies;

    this.#monitor = filter && new FilterMonitor(filter, all);
    this.#status = new StatusCollector({ ...all, settings, monitor: this.#monitor, replies, vms: this.vms });
    this.#upkeep = new Upkeep({ ...all, gate: this.gate });
    this.#observer = new Observer({ ...shared, segments: book.segments.filter(({ binding }) => binding.observe) });
  }

  /**
   * Starts the agent, and resolves when dnsmasq's files are up to date with the service. If the service is unreachable or slow, the files
   * are written from the cache instead, or left alone if there is no cache.
   *
   * @throws PoolError `usage`, `data_locked`, `data_io` if a folder cannot be used
   */
  static async open(settings: AgentSettings, options: AgentOptions): Promise<Agent> {
    const { log, machine = [], dnsmasqOf = openDnsmasq } = options;
    const segments: Segment[] = [];
    let folder: AgentFolder | undefined;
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
    await agent.#begin(options);
    return agent;
  }

  /** Registers the other hosts that can start this host's VMs without the service. Call it before the first {@link KnownVms.inspect}. */
  shareWith(peers: Peers): void {
    this.#peers = peers;
  }

  get isConnected(): boolean {
    return this.#follower.isConnected;
  }

  status(): AgentStatus {
    return this.#status.local();
  }

  /**
   * Like {@link status}, but notices a dnsmasq that has just started, as when the caller has woken libvirt's network daemon. The reply
   * filter and the service learn of the repair first, so that the guests and `ippool why` agree as soon as setup has ended.
   */
  async reportedStatus(): Promise<AgentStatus> {
    await Promise.all(this.book.segments.map((segment) => segment.recheck()));
    await this.#replies?.admit(this.records.all);
    const status = this.status();
    if (this.isConnected) await this.guests.reportRepairs();
    return status;
  }

  /** Stops the agent. The files of dnsmasq stay, so guests keep renewing their leases. */
  async close(): Promise<void> {
    this.#stopped.abort();
    this.reconciler.close();
    await Promise.all([this.#follower.stop(), this.#keepingUp]);
    await this.records.idle();
    await this.records.lost.idle();
    await this.#notes.idle();
    await this.filter?.idle();
    await this.book.save();
    await Promise.all(this.book.segments.map(({ keeper }) => keeper.close()));
    this.#folder.close();
  }

  async #begin({ now, log }: AgentOptions): Promise<void> {
    if (this.filter) await this.filter.open(this.records.all);
    // Record forced starts before following the feed, which would otherwise take the addresses from a VM that only seems to be stopped.
    const { book, records, gate } = this;
    await takeForcedNotes({ folder: this.#folder, book, records, gate, now, log }).catch((error: unknown) =>
      log.warn((error as Error).message),
    );
    const contacted = new AbortController();
    void this.#follower.start().then(() => contacted.abort());
    await sleep(FIRST_CONTACT_MS, contacted.signal);
    // Without data from the pool or the cache, leave dnsmasq's existing files alone, because running guests depend on them.
    const known = this.book.segments.filter((segment) => this.book.isRemembered || segment.isNew);
    await Promise.all(known.map(({ keeper }) => keeper.start()));
    const { signal } = this.#stopped;
    this.#keepingUp = Promise.all([
      this.#upkeep.run(signal),
      this.#monitor?.run(signal),
      this.#replies?.run(signal),
      this.guests.run(() => this.#follower.isConnected, signal),
      this.#observer.run(() => this.#follower.isConnected, signal),
    ]);
  }
}

/** @throws PoolError as {@link Dnsmasq.open} */
function openDnsmasq(binding: Binding): Promise<SegmentDnsmasq> {
  const { dnsmasq, pid_file, leases_file, dedicated_domain, libvirt_network } = binding;
  // systemd-resolved also sends a libvirt network's reverse queries to its dnsmasq, which must not send them back.
  const hasLocalReverse = dedicated_domain !== undefined && libvirt_network !== undefined;
  const own = { pidFile: pid_file, leasesFile: leases_file, localDomain: dedicated_domain, hasLocalReverse };
  const bridge = libvirt_network === undefined ? binding.bridge : undefined;
  return Dnsmasq.open(dnsmasq, { ...own, bridge }, restartDnsmasqCommand(binding));
}
