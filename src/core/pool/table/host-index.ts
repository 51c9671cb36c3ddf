import { NetworkNumbers } from './network-numbers.ts';

/** The factor by which a host's list grows when it is full. */
const GROWTH = 1.25;

/**
 * Maps each host to the records of the allocations that are on it or migrate to it, and each of those records to the ID of its network. An
 * entry takes 8 to 10 bytes, which is a quarter of what it would take in a Map.
 */
export class HostIndex {
  /** Whether the allocations that are older than the index have been added. */
  isComplete = false;
  readonly #hosts = new Map<string, RecordList>();
  readonly #networks = new NetworkNumbers();

  countOf(host: string): number {
    return this.#hosts.get(host)?.size ?? 0;
  }

  /** While a network is being replaced, the result also has the records of its copy. */
  *recordsOf(host: string): Generator<readonly [record: number, network: string]> {
    for (const [record, number] of this.#hosts.get(host) ?? []) yield [record, this.#networks.idOf(number)];
  }

  /** Adding a record again changes nothing. */
  add(host: string, record: number, network: string): void {
    const records = this.#hosts.getOrInsertComputed(host, () => new RecordList());
    records.add(record, this.#networks.numberOf(network));
  }

  delete(host: string, record: number): void {
    const records = this.#hosts.get(host);
    records?.delete(record);
    if (records?.size === 0) this.#hosts.delete(host);
  }
}

/** Pairs of a record and the number of its network, sorted by record. A change moves the later pairs, of which a host has few. */
class RecordList {
  size = 0;
  #words = new Uint32Array(0);

  *[Symbol.iterator](): Generator<readonly [record: number, network: number]> {
    for (let at = 0; at < 2 * this.size; at += 2) yield [this.#words[at] ?? 0, this.#words[at + 1] ?? 0];
  }

  add(record: number, network: number): void {
    const at = this.#placeOf(record);
    const end = 2 * this.size;
    if (at < end && this.#words[at] === record) return;

    if (end === this.#words.length) {
      const words = new Uint32Array(2 * Math.ceil(GROWTH * this.size + 8));
      words.set(this.#words);
      this.#words = words;
    }
    this.#words.copyWithin(at + 2, at, end);
    this.#words[at] = record;
    this.#words[at + 1] = network;
    this.size++;
  }

  delete(record: number): void {
    const at = this.#placeOf(record);
    const end = 2 * this.size;
    if (at === end || this.#words[at] !== record) return;
    this.#words.copyWithin(at, at + 2, end);
    this.size--;
  }

  /** Returns the index of the word that has the record, or would have it. */
  #placeOf(record: number): number {
    let low = 0;
    let high = this.size;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#words[2 * middle] ?? 0) < record) low = middle + 1;
      else high = middle;
    }
    return 2 * low;
  }
}
