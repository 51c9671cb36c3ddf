import { PoolError } from '../../base/errors.ts';
import type { DomainEvent } from '../../core/store/reducers.ts';
import type { EtcdClient } from '../../features/cluster/etcd/client.ts';
import type { KeyValue } from '../../features/cluster/etcd/messages.ts';

/*
 * The legacy layout, which has a key for each address instead of a log. Every value below is JSON.
 *
 *   net/{network}                      network_added, with the current settings
 *   res/{network}/{reservation}        reservation_added
 *   mem/{network}/{address}/{owner}    ip_remembered
 *   ip/{network}/{address}             ip_allocated, with the current attributes
 *   ev/{time}/{node}/{boot}/{number}   the events of one commit; time and number count down, so the newest comes first
 *   head                               the time of the latest event; put by every commit
 *
 * The keys below `vm/` and `gen/` only served the comparisons of commits.
 */

/** etcd counts all keys of a range for each page, so small pages would make a long history slow to read. */
const PAGE = 2000;
const COMMIT_KEY = /^[\da-f]{12}\//;

/** The keys from `key` up to, but not including, `range_end`. */
interface KeyRange {
  readonly key: string;
  readonly range_end: string;
}

/** The history of the legacy layout. */
export interface LegacyHistory {
  readonly commits: number;
  readonly events: number;
  /** The events of each commit, oldest first, a page at a time. */
  pages(): AsyncIterable<DomainEvent[][]>;
}

/** Reads the legacy layout as of one revision. Its methods may throw an EngineError, or a PoolError `data_corrupt`. */
export class LegacyKeys {
  readonly #client: EtcdClient;
  readonly #prefix: string;
  readonly #revision: number;

  /** @param prefix ends with a slash */
  constructor(client: EtcdClient, prefix: string, revision: number) {
    this.#client = client;
    this.#prefix = prefix;
    this.#revision = revision;
  }

  /** Yields the events that rebuild the stored state, a page at a time. */
  async *state(): AsyncIterable<DomainEvent[]> {
    // Sort by time, because lists show networks and reservations in the order in which they were added.
    for (const folder of ['net', 'res']) yield (await this.#all(folder)).map(eventOf).sort(byTime);
    // Sort by revision, because the last of an owner's released addresses wins.
    yield (await this.#all('mem')).sort((a, b) => Number(a.mod_revision) - Number(b.mod_revision)).map(eventOf);
    for await (const page of this.#pages('ip')) yield page.map(eventOf);
    const { kvs } = await this.#client.range({ key: `${this.#prefix}head`, revision: this.#revision });
    const at = Number(kvs[0]?.value.toString());
    if (at > 0) yield [{ type: 'time_told', at }];
  }

  /** Checks and counts the history. It is read again on demand, because it may be too large for memory. */
  async history(): Promise<LegacyHistory> {
    const ranges: KeyRange[] = [];
    let commits = 0;
    let events = 0;
    for await (const page of this.#pages('ev')) {
      const first = page[0];
      const last = page.at(-1);
      if (first && last) ranges.unshift({ key: first.key, range_end: `${last.key}\0` });
      for (const commit of this.#commitsOf(page)) {
        commits = commits + 1;
        events = events + commit.length;
      }
    }
    return { commits, events, pages: () => this.#oldestFirst(ranges) };
  }

  /**
   * Yields the history's commits, oldest first. It reads the latest revision and filters out newer keys, because etcd might compact
   * `#revision` during a long copy. The result is the same, because stored commits never change.
   */
  async *#oldestFirst(ranges: readonly KeyRange[]): AsyncIterable<DomainEvent[][]> {
    for (const range of ranges) {
      const { kvs } = await this.#client.range(range);
      yield this.#commitsOf(kvs.filter((kv) => Number(kv.mod_revision) <= this.#revision)).reverse();
    }
  }

  #commitsOf(page: readonly KeyValue[]): DomainEvent[][] {
    const { length } = `${this.#prefix}ev/`;
    return page.filter(({ key }) => COMMIT_KEY.test(key.slice(length))).map(eventsOf);
  }

  async #all(folder: string): Promise<KeyValue[]> {
    const all: KeyValue[] = [];
    for await (const page of this.#pages(folder)) all.push(...page);
    return all;
  }

  async *#pages(folder: string): AsyncIterable<readonly KeyValue[]> {
    const range_end = `${this.#prefix}${folder}0`; // "0" follows "/"
    for (let key = `${this.#prefix}${folder}/`; ;) {
      const { kvs, more } = await this.#client.range({ key, range_end, limit: PAGE, revision: this.#revision });
      yield kvs;
      const last = kvs.at(-1);
      if (!more || !last) return;
      key = `${last.key}\0`;
    }
  }
}

function byTime(a: DomainEvent, b: DomainEvent): number {
  return (a.at ?? 0) - (b.at ?? 0);
}

function eventOf(kv: KeyValue): DomainEvent {
  const event = parse(kv);
  if (isEvent(event)) return event;
  throw corruptError(kv);
}

function eventsOf(kv: KeyValue): DomainEvent[] {
  const events = parse(kv);
  if (Array.isArray(events) && events.every(isEvent)) return events;
  throw corruptError(kv);
}

function parse(kv: KeyValue): unknown {
  try {
    return JSON.parse(kv.value.toString());
  } catch {
    throw corruptError(kv);
  }
}

function isEvent(value: unknown): value is DomainEvent {
  return typeof value === 'object' && value !== null && 'type' in value;
}

function corruptError({ key }: KeyValue): PoolError {
  const text = `The etcd key ${key} has a value that ippool did not write. Correct or delete the key, and try again`;
  return new PoolError('data_corrupt', text, { key });
}
