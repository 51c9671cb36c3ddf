import { SetMap } from '../../../../base/collections/set-map.ts';
import type { Steps } from '../../../../base/collections/steps.ts';
import { PoolError } from '../../../../base/errors.ts';
import type { Network } from '../../../../core/pool/network/network.ts';
import type { PoolEvent } from '../../../../core/pool/events/events.ts';
import { heldForOf } from '../../../../core/pool/reservation/hold.ts';
import { guestIdOf } from '../../../../core/pool/owner/link.ts';
import { isPoolEvent } from '../../../../core/pool/reducer.ts';
import { isTenantEvent } from '../../../../core/access/tenant-table.ts';
import { isRosterEvent } from '../../../../core/roster/reducer.ts';
import type { DomainEvent } from '../../../../core/store/reducers.ts';
import { isExemptionEvent } from '../../host-state/filter.ts';
import type { HostEvent } from '../../host-state/events.ts';
import { isHostEvent } from '../../host-state/reducer.ts';
import { Lane, TimeSlicer } from '../../../../base/timing/time-slicer.ts';
import type { FeedSubscription } from '../../../../core/engine/feed.ts';
import type { Scope } from '../../../../core/engine/scope/scope.ts';
import { placedOn } from '../../../../core/pool/decide/host.ts';
import { requireRegistered } from '../access.ts';
import type { GuardedRanges } from '../filter/guarded-ranges.ts';
import { keepsDhcp } from '../../holds/idle-addresses.ts';
import { LocalVms } from '../local-vm.ts';
import { Directories } from './directories.ts';
import type { FeedSink } from './message.ts';
import { NetworkEdits } from './network-edits.ts';
import { Premises } from './premises.ts';
import { Reader, type ReaderOptions } from './reader.ts';
import { VmWatches } from './vm-watches.ts';
import type { HostOptions } from '../options.ts';

/** The maximum number of feeds on one node. Each agent also needs connections for its other requests. */
export const MAX_FEEDS = 4096;
/** An agent has one feed, but a broken connection may go unnoticed for a while. Beyond this limit, a new feed ends the oldest feed. */
export const MAX_FEEDS_PER_HOST = 8;
/** The heartbeat interval in milliseconds. It is shorter than the time after which this server or a proxy closes a silent connection. */
const HEARTBEAT_MS = 15_000;
/** When one change outdates many feeds, they are ended this many milliseconds apart, so that the agents do not all reconnect at once. */
const END_APART_MS = 4;
/** The cost of routing an event; see {@link Steps}. */
const ROUTE = 8;

export interface FeedRequest {
  readonly host: string;
  /** The digests of the blocks of names that the agent has. If absent, the agent gets all names. */
  readonly known?: readonly string[] | undefined;
  /** Aborts when the connection has closed. */
  readonly signal: AbortSignal;
}

/**
 * Streams to each agent the changes of its host's VMs, and of the DNS names in its networks. The feed tells an agent nothing about other
 * VMs except their names and addresses.
 *
 *     events ──► HostFeeds ──── the VMs of one host ────┐
 *                                                       ├──► Reader ──► agent
 *     network ──► Directory ─── names, for all hosts ───┘
 *
 * The messages of a directory are encoded once for all feeds. An agent that connects gets only the blocks of names that it lacks
 * (api/values/name-blocks.ts). All feeds share the time slicer, so any number of agents delays a VM's start no more than one long job does.
 */
export class HostFeeds {
  readonly #options: HostOptions;
  readonly #shared: ReaderOptions;
  /** The feeds whose connections are open. */
  readonly #readers = new Map<Reader, Premises>();
  readonly #ending = new WeakSet<Reader>();
  readonly #byHost = new SetMap<string, Reader>();
  readonly #edits = new NetworkEdits();
  readonly #guarded: GuardedRanges;
  /** The guarded ranges that the agents' port filters currently use, by network ID. They are kept to detect changes. */
  readonly #knownRanges = new Map<string, readonly string[]>();
  /**
   * The idle addresses that the agents' port filters currently use, joined into a string, by network ID. Only networks that also have
   * another DHCP server are included.
   */
  readonly #knownIdle = new Map<string, string>();
  /** The `recoveryRevision` of the hosts when every feed was last checked. */
  #checkedRecovery: number | undefined;
  /** The subscription and the heartbeat timer are active only while there are feeds. */
  #subscription: FeedSubscription | undefined;
  #heartbeat: NodeJS.Timeout | undefined;

  constructor(options: HostOptions, guarded: GuardedRanges) {
    const changes = new Lane();
    this.#options = options;
    this.#guarded = guarded;
    this.#shared = {
      changes,
      loading: new Lane(),
      directories: new Directories(changes, options.transactions),
      watches: new VmWatches(),
    };
  }

  /**
   * Opens a feed, which sends the state that the agent lacks, and then the changes. The feed ends when the service stops, when the
   * agent lags too far behind, or when its {@link Premises} change.
   *
   * @throws PoolError `overloaded`, and the errors of {@link requireRegistered}
   */
  async open(scope: Scope, { host: name, known, signal }: FeedRequest, sink: FeedSink): Promise<void> {
    const { hosts, renumberings, transactions } = this.#options;
    await transactions.latest();
    const host = requireRegistered(hosts, scope, { host: name });
    if (signal.aborted) return;

    for (const oldest of this.#byHost.get(name).slice(0, 1 - MAX_FEEDS_PER_HOST)) this.#end(oldest);
    if (this.#readers.size >= MAX_FEEDS) {
      const text = `This node has reached its limit of ${MAX_FEEDS} agents: spread them over more nodes of a cluster`;
      throw new PoolError('overloaded', text);
    }

    if (this.#readers.size === 0) this.#listen();
    const local = new LocalVms(this.#options, scope, host);
    const reader = new Reader(this.#shared, local, known, sink);
    this.#readers.set(reader, new Premises(this.#options, scope, host, local));
    this.#byHost.add(name, reader);

    for (const network of local.served.all) this.#edits.follow(network, renumberings.all.get(network.id));
    if (local.hasFilter) {
      for (const network of local.served.all) {
        if (!this.#knownRanges.has(network.id)) this.#knownRanges.set(network.id, this.#guarded.of(network));
        if (keepsDhcp(hosts, name, network) && !this.#knownIdle.has(network.id)) {
          this.#knownIdle.set(network.id, this.#guarded.idleIn(network).join());
        }
      }
    }

    signal.addEventListener('abort', () => this.#end(reader), { once: true });
  }

  #listen(): void {
    const slicer = new TimeSlicer();
    this.#subscription = this.#options.feed.subscribe({
      name: 'host feeds',
      receive: ({ events }) => slicer.run(this.#route(events)),
      ended: () => {
        for (const reader of this.#readers.keys()) this.#end(reader);
        this.#shared.directories.clear();
      },
    });
    this.#heartbeat = setInterval(() => {
      for (const reader of this.#readers.keys()) reader.keepAlive();
    }, HEARTBEAT_MS / 2).unref();
  }

  #end(reader: Reader): void {
    if (!this.#readers.delete(reader)) return;
    this.#byHost.delete(reader.local.name, reader);
    reader.end();
    if (this.#readers.size > 0) return;
    this.#subscription?.close();
    clearInterval(this.#heartbeat);
    this.#edits.clear();
    this.#knownRanges.clear();
    this.#knownIdle.clear();
  }

  *#route(events: readonly DomainEvent[]): Steps {
    for (const event of events) {
      const networks = this.#edits.affectedBy(event);
      if (networks.length > 0) yield* this.#endOutdated((premises) => premises.areInvalidatedByNetworks(networks));
      else if (isHostEvent(event)) yield* this.#noteHost(event);
      else if (isPoolEvent(event)) this.#note(event);
      else if (isExemptionEvent(event)) this.#noteExemption(event.name);
      const { network = '' }: DomainEvent = event;
      if (this.#hasNewRanges(network)) yield* this.#endOutdated((premises) => premises.filters(network));
      yield ROUTE;
    }
    // The roster awaits the agents that only notes name, in the networks of their tenants.
    if (events.some((event) => isRosterEvent(event) || isTenantEvent(event))) {
      yield* this.#endOutdated((premises) => premises.hasWaitChanged);
    }
    if (events.some((event) => event.type === 'guests_reported' || event.type === 'host_declared_dead')) {
      for (const id of this.#withNewIdle()) yield* this.#endOutdated((premises) => premises.filtersBesideRouter(id));
    }
    if (events.some((event) => isHostEvent(event) || event.type === 'reservation_removed')) {
      for (const [reader, id] of this.#shared.watches.contested()) reader.noteVm(id);
    }
  }

  /** An event of a host can outdate the feeds of other hosts only after a restore. */
  *#noteHost(event: HostEvent): Steps {
    const { recoveryRevision } = this.#options.hosts;
    const readers = recoveryRevision === this.#checkedRecovery ? this.#byHost.get(event.name) : undefined;
    const described = new Map<Network, string>();
    this.#checkedRecovery = recoveryRevision;
    yield* this.#endOutdated((premises) => premises.areInvalidatedByHost(event, described), readers);
  }

  *#endOutdated(
    isOutdated: (premises: Premises) => boolean,
    readers: readonly Reader[] = [...this.#readers.keys()],
  ): Steps {
    let count = 0;
    for (const reader of readers) {
      const premises = this.#readers.get(reader);
      if (!premises || !isOutdated(premises)) continue;
      // An outdated feed normally keeps sending until it is ended below. But if one of its networks was deleted or replaced, stop it at
      // once, because it would report all names in that network as removed.
      if (premises.hasLostNetwork) reader.stop();
      if (this.#ending.has(reader)) continue;
      this.#ending.add(reader);
      setTimeout(() => this.#end(reader), count++ * END_APART_MS).unref();
    }
    yield readers.length;
  }

  #hasNewRanges(id: string): boolean {
    const known = this.#knownRanges.get(id);
    const network = known && this.#options.pool.find(id);
    if (!network) return false;
    const ranges = this.#guarded.of(network);
    this.#knownRanges.set(id, ranges);
    if (ranges !== known && this.#knownIdle.has(id)) this.#knownIdle.set(id, this.#guarded.idleIn(network).join());
    return ranges !== known;
  }

  /** The IDs of the networks in which a guest with an address outside the ranges has started or stopped. */
  #withNewIdle(): string[] {
    return [...this.#knownIdle].flatMap(([id, known]) => {
      const network = this.#options.pool.find(id);
      const idle = network ? this.#guarded.idleIn(network).join() : known;
      this.#knownIdle.set(id, idle);
      return idle === known ? [] : id;
    });
  }

  #noteExemption(vmId: string): void {
    const guestIds = this.#options.pool.ofVm(vmId).map(({ allocation }) => guestIdOf(allocation));
    for (const id of new Set([vmId, ...guestIds])) {
      for (const reader of this.#shared.watches.feedsOf(id)) reader.noteVm(id);
    }
  }

  #note(event: PoolEvent): void {
    if (!('request_id' in event)) return;
    const { directories, watches } = this.#shared;
    directories.note(event);
    const { network, vm_id, from }: DomainEvent = event;
    const local = hostsOf(event).flatMap((host) => this.#byHost.get(host));
    const uuid = 'linked_uuid' in event ? event.linked_uuid : undefined;
    for (const id of [uuid, vm_id, from?.vm_id, ...this.#formerLinksOf(event)]) {
      if (!id) continue;
      // Agents know a linked VM by its UUID. Under the ID that the user entered, notify only the agents that knew the VM before the link.
      const readers = uuid === undefined || id === uuid ? [...local, ...watches.feedsOf(id)] : watches.feedsOf(id);
      for (const reader of readers) if (reader.local.guarded.some((each) => each.id === network)) reader.noteVm(id);
    }
  }

  /** Returns the UUIDs of the linked domains from which an event may have taken an address. */
  #formerLinksOf(event: PoolEvent): string[] {
    if (event.type === 'ip_updated') return event.before?.linked_uuid ? [event.before.linked_uuid] : [];
    if (event.type !== 'ip_adopted') return [];
    return this.#options.pool
      .ofVm(event.from.vm_id)
      .flatMap(({ allocation }) => allocation.attributes.linked_uuid ?? []);
  }
}

/** The hosts on which an event places or holds an address. */
function hostsOf(event: PoolEvent): readonly string[] {
  if (event.type === 'reservation_added') return heldForOf(event) ?? [];
  return 'host' in event ? placedOn(event) : [];
}
