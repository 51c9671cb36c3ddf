import { isOnHost } from '../../pool/decide/host.ts';
import { heldForOf } from '../../pool/hold.ts';
import type { Network } from '../../pool/network.ts';
import { isPoolEvent } from '../../pool/reducer.ts';
import { foldVm } from '../../pool/uuid.ts';
import { sleep } from '../../retry.ts';
import type { DomainEvent } from '../../store/reducers.ts';
import { isHostEvent } from '../../system/hosts/reducer.ts';
import type { Feed } from '../core/feed.ts';
import type { Scope } from '../core/scope.ts';
import type { Transactions } from '../core/transactions.ts';
import { requireRegistered } from './access.ts';
import { hasUniqueMacs } from './bindings.ts';
import { type LocalVm, LocalVms, type LocalVmsOptions } from './local-vm.ts';
import { networkIdsOf } from '../core/network-events.ts';

/** Shorter than the time after which this server or a proxy closes a silent connection; milliseconds. */
const HEARTBEAT_MS = 15_000;
/** Changes that arrive within this time share a message; milliseconds. */
const GATHER_MS = 20;
const NAMES_PER_MESSAGE = 1000;
const VMS_PER_MESSAGE = 100;

/** The current state of some addresses and VMs. */
export interface FeedMessage {
  /** `name` undefined: the address has none. */
  readonly names: readonly { readonly network: Network; readonly ip: string; readonly name: string | undefined }[];
  readonly vms: readonly LocalVm[];
  /** Whether the messages so far have covered everything. */
  readonly isComplete: boolean;
}

export interface HostFeedOptions extends LocalVmsOptions {
  readonly feed: Feed;
  readonly transactions: Transactions;
}

/** Tells an agent what concerns its host: its own VMs, and the DNS names of its networks. Nothing else about other VMs. */
export class HostFeeds {
  readonly #options: HostFeedOptions;

  constructor(options: HostFeedOptions) {
    this.#options = options;
  }

  /**
   * Yields everything, and then what changes. The messages carry state instead of events, so a slow reader only gets fewer of them.
   * They end when the service stops, or when something changes that concerns all VMs, such as the host's networks.
   *
   * @throws PoolError as {@link requireRegistered}
   */
  async open(scope: Scope, name: string, signal: AbortSignal): Promise<AsyncGenerator<FeedMessage, void>> {
    const { hosts, agents, feed, transactions, visibility } = this.#options;
    await transactions.latest();
    const host = requireRegistered(hosts, scope, { host: name });
    const local = new LocalVms(this.#options, scope, host);
    const { networks } = host.report;
    const [awaited, hasEpochs] = [local.awaited, agents.hasEpochs];
    const reader = new Reader(local);
    const isOutdatedBy = (event: DomainEvent) => {
      if (isHostEvent(event)) {
        if (local.awaited !== awaited || agents.hasEpochs !== hasEpochs) return true;
        return event.name === name && (event.type !== 'host_reported' || String(event.networks) !== String(networks));
      }
      return networkIdsOf(event).some((id) => {
        const network = visibility.find(scope, id);
        return networks.includes(id) || (network !== undefined && hasUniqueMacs(network));
      });
    };
    const subscription = feed.subscribe({
      name: 'host feed',
      receive: ({ events }) => (events.some(isOutdatedBy) ? reader.end() : reader.note(events)),
      ended: () => reader.end(),
    });
    const close = () => {
      subscription.close();
      reader.end();
    };
    if (signal.aborted) close();
    else signal.addEventListener('abort', close, { once: true });
    return reader.messages();
  }
}

/** Remembers what one agent has yet to learn. */
class Reader {
  readonly #local: LocalVms;
  readonly #addresses = new Map<string, { readonly network: Network; readonly ip: string }>();
  /** Their IDs, by {@link foldVm}. */
  readonly #vms = new Map<string, string>();
  /** The VMs that the agent knows as its own. */
  readonly #known = new Set<string>();
  /** The IDs of those that another host may be running, by {@link foldVm}. Its reports and confirmations settle that. */
  readonly #contested = new Map<string, string>();
  #wake = new AbortController();
  #hasEnded = false;

  constructor(local: LocalVms) {
    this.#local = local;
  }

  note(events: readonly DomainEvent[]): void {
    const maySettle = (event: DomainEvent) => isHostEvent(event) || event.type === 'reservation_removed';
    if (events.some(maySettle)) for (const id of this.#contested.values()) this.#addVm(id);
    for (const event of events) {
      const network = this.#local.served.find(event.network);
      if (!network || !isPoolEvent(event) || !('request_id' in event)) continue;
      const { ip, vm_id, from }: DomainEvent = event;
      if (ip !== undefined) this.#addresses.set(`${network.id} ${ip}`, { network, ip });
      const { name } = this.#local;
      const isLocal =
        event.type === 'reservation_added'
          ? heldForOf(event)?.includes(name)
          : 'host' in event && isOnHost(event, name);
      for (const id of [vm_id, from?.vm_id]) if (id && (isLocal || this.#known.has(foldVm(id)))) this.#addVm(id);
    }
    if (this.#addresses.size + this.#vms.size > 0) this.#wake.abort();
  }

  end(): void {
    this.#hasEnded = true;
    this.#wake.abort();
  }

  async *messages(): AsyncGenerator<FeedMessage, void> {
    yield* this.#everything();
    for (let isComplete = false; !this.#hasEnded;) {
      const names = take(this.#addresses, NAMES_PER_MESSAGE, (address) => this.#nameAt(address));
      const vms = take(this.#vms, VMS_PER_MESSAGE, (id) => this.#vm(id));
      isComplete ||= this.#vms.size === 0;
      yield { names, vms, isComplete };
      await this.#news();
    }
  }

  /** Yields all names, and notes all VMs. */
  async *#everything(): AsyncGenerator<FeedMessage, void> {
    const { served, name: host } = this.#local;
    for (const { owner } of this.#local.held()) this.#addVm(owner.vm_id);
    let names: FeedMessage['names'][number][] = [];
    let count = 0;
    for (const network of served.all) {
      for (const allocation of network.allocations()) {
        if (allocation.vm_id !== '' && isOnHost(allocation.attributes, host)) this.#addVm(allocation.vm_id);
        const address = served.addressOf(network, allocation);
        if (address?.name !== undefined) names.push({ network, ip: address.ip, name: address.name });
        if (++count % NAMES_PER_MESSAGE > 0) continue;
        yield { names, vms: [], isComplete: false };
        names = [];
        await sleep(0); // lets other requests proceed
      }
    }
    yield { names, vms: [], isComplete: false };
  }

  async #news(): Promise<void> {
    const isIdle = !this.#hasEnded && this.#addresses.size + this.#vms.size === 0;
    if (isIdle) {
      this.#wake = new AbortController();
      await sleep(HEARTBEAT_MS, this.#wake.signal);
    }
    await sleep(isIdle && !this.#hasEnded ? GATHER_MS : 0);
  }

  #addVm(id: string): void {
    this.#vms.set(foldVm(id), id);
    this.#known.add(foldVm(id));
  }

  #vm(id: string): LocalVm {
    const local = this.#local.get(id);
    if (local.vm.nics.length + local.held.length === 0) this.#known.delete(foldVm(id));
    const { host, migratingTo } = local.vm;
    if (host !== undefined && host !== this.#local.name && migratingTo === undefined)
      this.#contested.set(foldVm(id), id);
    else this.#contested.delete(foldVm(id));
    return local;
  }

  #nameAt({ network, ip }: { readonly network: Network; readonly ip: string }) {
    const offset = network.offsetOf(ip);
    const allocation = offset === undefined ? undefined : network.byOffset(offset);
    return { network, ip, name: allocation && this.#local.served.addressOf(network, allocation)?.name };
  }
}

/** Removes the first values of a map, and converts them. */
function take<V, T>(from: Map<string, V>, count: number, convert: (value: V) => T): T[] {
  const taken: T[] = [];
  for (const [key, value] of from) {
    if (taken.length === count) break;
    from.delete(key);
    taken.push(convert(value));
  }
  return taken;
}
