import { SetMap } from '../../../../base/collections/set-map.ts';
import type { Steps } from '../../../../base/collections/steps.ts';
import type { PoolEvent } from '../../../../core/pool/events/events.ts';
import type { Network } from '../../../../core/pool/network/network.ts';
import type { Lane } from '../../../../base/timing/time-slicer.ts';
import type { Transactions } from '../../../../core/engine/commit/transactions.ts';
import { Directory } from './directory.ts';
import type { FeedMessage } from './message.ts';

/**
 * How long changes of names are batched, in milliseconds. The delay grows with the number of agents that receive them, so that the
 * message rate does not grow with the site until the maximum delay is reached.
 */
const GATHER_MS = { perAgent: 3, min: 20, max: 1500 } as const;
/**
 * How long a directory is kept after its last feed has ended, in milliseconds. Agents reconnect after a change of their network, and can
 * then reuse it.
 */
const LINGER_MS = 60_000;

export interface NameListener {
  noteNames(message: FeedMessage): void;
  fail(error: unknown): void;
}

interface Entry {
  readonly directory: Directory;
  readonly listeners: Set<NameListener>;
  gathering?: NodeJS.Timeout | undefined;
  lingering?: NodeJS.Timeout;
}

/** Keeps a {@link Directory} for each network that connected agents serve, and passes changed DNS names on to their feeds. */
export class Directories {
  readonly #lane: Lane;
  readonly #transactions: Pick<Transactions, 'applied'>;
  readonly #entries = new Map<Directory, Entry>();
  readonly #byNetwork = new SetMap<Network, Entry>();
  /** By the ID of {@link Directory.source}. */
  readonly #bySource = new SetMap<string, Entry>();

  constructor(lane: Lane, transactions: Pick<Transactions, 'applied'>) {
    this.#transactions = transactions;
    this.#lane = lane;
  }

  join(network: Network, source: Network | undefined, listener: NameListener): Directory {
    const entry =
      this.#byNetwork.get(network).find(({ directory }) => directory.source === source) ?? this.#add(network, source);
    clearTimeout(entry.lingering);
    entry.listeners.add(listener);
    return entry.directory;
  }

  leave(directory: Directory, listener: NameListener): void {
    const entry = this.#entries.get(directory);
    if (!entry?.listeners.delete(listener) || entry.listeners.size > 0) return;
    // Remove a directory with a source network at once. Events are not routed while there are no feeds, so a lingering directory would miss
    // the changes of its source.
    if (directory.source) this.#remove(entry);
    else entry.lingering = setTimeout(() => this.#remove(entry), LINGER_MS).unref();
  }

  /** Call this for every event while there are feeds. A directory watches its own network, but relies on this for its source network. */
  note(event: PoolEvent): void {
    if (event.type !== 'ip_allocated' && event.type !== 'ip_released' && event.type !== 'ip_adopted') return;
    for (const { directory } of this.#bySource.get(event.network)) {
      directory.noteSourceChange(event);
      if (event.type === 'ip_adopted') directory.noteSourceChange(event.from);
    }
  }

  clear(): void {
    for (const entry of this.#entries.values()) this.#remove(entry);
  }

  #add(network: Network, source: Network | undefined): Entry {
    const directory = new Directory(network, source, () => this.#gather(entry));
    const entry: Entry = { directory, listeners: new Set() };
    this.#entries.set(directory, entry);
    this.#byNetwork.add(network, entry);
    if (source) this.#bySource.add(source.id, entry);
    return entry;
  }

  #remove(entry: Entry): void {
    const { directory, gathering, lingering } = entry;
    clearTimeout(gathering);
    clearTimeout(lingering);
    directory.close();
    this.#entries.delete(directory);
    this.#byNetwork.delete(directory.network, entry);
    if (directory.source) this.#bySource.delete(directory.source.id, entry);
  }

  #gather(entry: Entry): void {
    if (entry.gathering) return;
    const { perAgent, min, max } = GATHER_MS;
    const fail = (error: unknown) => {
      this.#remove(entry);
      for (const listener of entry.listeners) listener.fail(error);
    };
    const publish = async () => {
      // Wait until a large commit is fully applied, so that its names are sent together and dnsmasq reloads only once.
      await this.#transactions.applied();
      this.#lane.add(this.#publish(entry), fail);
    };
    const ms = Math.min(max, Math.max(min, perAgent * entry.listeners.size));
    entry.gathering = setTimeout(() => void publish().catch(fail), ms).unref();
  }

  *#publish(entry: Entry): Steps {
    const { directory, listeners } = entry;
    entry.gathering = undefined;
    // Skip a directory that is not loaded: no agent has its names yet, and its first refresh would delay the changes of other networks.
    if (!directory.isLoaded) return;
    yield* directory.refresh();
    for (const message of directory.takeChanges()) {
      for (const listener of listeners) listener.noteNames(message);
      yield listeners.size;
    }
  }
}
