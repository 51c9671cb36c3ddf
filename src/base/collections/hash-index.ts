import { KeyedHash } from './keyed-hash.ts';

/** The number of tables in a large index. It must be a power of two. */
const SHARDS = 64;
/** An index uses a single table up to this many entries, because a table costs 300 bytes and most networks have few allocations. */
const SMALL = 1024;
/** Above this load, probes get long. A resized table has the load `TARGET_LOAD`, so that an entry takes 11 to 13 bytes. */
const MAX_LOAD = 0.75;
const TARGET_LOAD = 0.6;
/** The load after {@link HashIndex.reserve}. It leaves room for the tables that get more than their share. */
const RESERVED_LOAD = 0.7;
/** Below this load, a table shrinks. */
const MIN_LOAD = 0.25;
const MIN_SLOTS = 8;
/** The maximum number of entries with the same hash in a table. Each one lengthens the probes for that hash and for nearby slots. */
const CROWD = 16;

/** Returns whether the object identified by `number` has `text` as a key. */
type HasText = (number: number, text: string) => boolean;

/**
 * An index from texts to numbers (1 to 2^32 - 1), for many millions. It does not store the texts: they are read from the objects
 * that the numbers identify.
 *
 * A Map is limited to 2^24 entries, blocks the process for a second when it grows beyond some millions, and keeps deleted
 * entries in its chains until then. This index spreads the entries over 64 tables by their hash, and one table grows at a time.
 */
export class HashIndex {
  // The tables and the hash function are created with the first entry, because a network has several indexes and most stay empty.
  #shards: readonly Shard[] | undefined;
  #hash: KeyedHash | undefined;
  /**
   * Overflow storage for hashes with more than `CROWD` entries, such as the 10,000 addresses of one VM. It maps each hash to its numbers,
   * and each number to how often it was added.
   */
  #crowds: Map<number, Map<number, number>> | undefined;
  readonly #seed: number;
  readonly #hasText: HasText;
  #size = 0;

  /** @param seed 0 to 2^53 - 1. If it is secret, clients cannot choose texts that collide. */
  constructor(hasText: HasText, seed: number) {
    this.#hasText = hasText;
    this.#seed = seed;
  }

  get size(): number {
    return this.#size;
  }

  /** Returns the number stored under `text`, or any one of them if there are several. */
  get(text: string): number | undefined {
    if (!this.#hash || this.#size === 0) return undefined;
    const hash = this.#hash.of(text);
    const shard = this.#shardOf(hash);
    for (let slot = shard?.find(hash) ?? -1; shard && slot >= 0; slot = shard.findNext(slot, hash)) {
      const number = shard.numberAt(slot);
      if (this.#hasText(number, text)) return number;
    }
    const crowd = this.#crowds?.get(hash);
    if (crowd) for (const number of crowd.keys()) if (this.#hasText(number, text)) return number;
    return undefined;
  }

  /** Returns all numbers stored under `text`, unordered. A number that was added several times may occur several times. */
  all(text: string): number[] {
    if (!this.#hash) return [];
    const hash = this.#hash.of(text);
    const crowd = this.#crowds?.get(hash);
    const numbers = crowd ? [...crowd.keys()] : (this.#shardOf(hash)?.numbersOf(hash) ?? []);
    return numbers.filter((number) => this.#hasText(number, text));
  }

  /** Makes room in a new index for this many entries. Adding them is then twice as fast, because few tables have to grow. */
  reserve(size: number): void {
    if (this.#hash || size <= SMALL) return;
    this.#hash = new KeyedHash(this.#seed);
    this.#shards = Array.from({ length: SHARDS }, () => new Shard(Math.ceil(size / SHARDS / RESERVED_LOAD)));
  }

  /** Adds a number. Several numbers may have the same text. */
  add(text: string, number: number): void {
    if (!this.#hash) {
      this.#hash = new KeyedHash(this.#seed);
      this.#shards = [new Shard()];
    }
    if (this.#size === SMALL && this.#shards?.length === 1) this.#spread();
    const hash = this.#hash.of(text);
    const crowd = this.#crowds?.get(hash);
    if (crowd) crowd.set(number, (crowd.get(number) ?? 0) + 1);
    else if (this.#shardOf(hash)?.add(hash, number) === CROWD) this.#separate(hash);
    this.#size++;
  }

  /** Deletes one entry with this text and number, if there is one. */
  delete(text: string, number: number): void {
    const hash = this.#hash?.of(text) ?? 0;
    if (this.#shardOf(hash)?.delete(hash, number) || this.#deleteFromCrowd(hash, number)) this.#size--;
  }

  /** Moves all entries with this hash out of their table and into `#crowds`. */
  #separate(hash: number): void {
    const shard = this.#shardOf(hash);
    const crowd = new Map<number, number>();
    for (const number of shard?.numbersOf(hash) ?? []) {
      shard?.delete(hash, number);
      crowd.set(number, (crowd.get(number) ?? 0) + 1);
    }
    (this.#crowds ??= new Map()).set(hash, crowd);
  }

  #deleteFromCrowd(hash: number, number: number): boolean {
    const crowd = this.#crowds?.get(hash);
    const count = crowd?.get(number);
    if (!crowd || count === undefined) return false;
    if (count > 1) crowd.set(number, count - 1);
    else crowd.delete(number);
    if (crowd.size === 0) this.#crowds?.delete(hash);
    return true;
  }

  #shardOf(hash: number): Shard | undefined {
    return this.#shards?.[hash & (this.#shards.length - 1)];
  }

  #spread(): void {
    const [only] = this.#shards ?? [];
    this.#shards = Array.from({ length: SHARDS }, () => new Shard());
    only?.forEach((hash, number) => this.#shardOf(hash)?.add(hash, number));
  }
}

/**
 * A table with open addressing and linear probing: an entry is in its home slot or after it, without an empty slot between. A
 * deletion moves later entries up, so that no tombstones slow down later probes.
 *
 *     slots   | hash, number | 0, 0 | hash, number | hash, number | …      adjacent: a probe reads one cache line
 */
class Shard {
  /** Two words for each slot; the hash 0 marks an empty one. */
  #words: Uint32Array;
  #slots: number;
  #size = 0;

  constructor(slots = MIN_SLOTS) {
    this.#slots = slots;
    this.#words = new Uint32Array(slots * 2);
  }

  numberAt(slot: number): number {
    return this.#words[slot * 2 + 1] ?? 0;
  }

  /** Returns the first slot that holds this hash, or -1 if there is none. */
  find(hash: number): number {
    return this.#findFrom(this.#home(hash), hash);
  }

  findNext(slot: number, hash: number): number {
    return this.#findFrom(this.#after(slot), hash);
  }

  numbersOf(hash: number): number[] {
    const numbers: number[] = [];
    for (let slot = this.find(hash); slot >= 0; slot = this.findNext(slot, hash)) numbers.push(this.numberAt(slot));
    return numbers;
  }

  forEach(visit: (hash: number, number: number) => void): void {
    for (let slot = 0; slot < this.#slots; slot++) {
      if (this.#hashAt(slot) !== 0) visit(this.#hashAt(slot), this.numberAt(slot));
    }
  }

  /** @returns how many other entries have the hash */
  add(hash: number, number: number): number {
    if (this.#size >= this.#slots * MAX_LOAD) this.#resize(this.#size + 1);
    this.#size++;
    return this.#put(hash, number);
  }

  delete(hash: number, number: number): boolean {
    let slot = this.find(hash);
    while (slot >= 0 && this.numberAt(slot) !== number) slot = this.findNext(slot, hash);
    if (slot < 0) return false;
    this.#size--;
    this.#closeGap(slot);
    if (this.#slots > MIN_SLOTS && this.#size < this.#slots * MIN_LOAD) this.#resize(this.#size);
    return true;
  }

  #findFrom(start: number, hash: number): number {
    let slot = start;
    for (let held = this.#hashAt(slot); held !== 0; held = this.#hashAt(slot)) {
      if (held === hash) return slot;
      slot = this.#after(slot);
    }
    return -1;
  }

  #put(hash: number, number: number): number {
    let slot = this.#home(hash);
    let same = 0;
    for (let held = this.#hashAt(slot); held !== 0; held = this.#hashAt(slot)) {
      if (held === hash) same++;
      slot = this.#after(slot);
    }
    this.#write(slot, hash, number);
    return same;
  }

  #closeGap(start: number): void {
    let gap = start;
    let slot = this.#after(gap);
    for (let hash = this.#hashAt(slot); hash !== 0; hash = this.#hashAt(slot)) {
      const fromHome = (slot - this.#home(hash) + this.#slots) % this.#slots;
      const fromGap = (slot - gap + this.#slots) % this.#slots;
      if (fromHome >= fromGap) {
        this.#write(gap, hash, this.numberAt(slot));
        gap = slot;
      }
      slot = this.#after(slot);
    }
    this.#write(gap, 0, 0);
  }

  /** @param size the number of entries that the new table must have room for */
  #resize(size: number): void {
    const words = this.#words;
    this.#slots = Math.max(MIN_SLOTS, Math.ceil(size / TARGET_LOAD));
    this.#words = new Uint32Array(this.#slots * 2);
    for (let at = 0; at < words.length; at += 2) {
      const hash = words[at] ?? 0;
      if (hash !== 0) this.#put(hash, words[at + 1] ?? 0);
    }
  }

  #hashAt(slot: number): number {
    return this.#words[slot * 2] ?? 0;
  }

  /**
   * Returns the slot where probing starts. It uses the hash's upper bits, because the lower bits choose the shard. The number of slots need
   * not be a power of two.
   */
  #home(hash: number): number {
    return Math.floor((hash / 2 ** 32) * this.#slots);
  }

  #after(slot: number): number {
    return slot + 1 === this.#slots ? 0 : slot + 1;
  }

  #write(slot: number, hash: number, number: number): void {
    this.#words[slot * 2] = hash;
    this.#words[slot * 2 + 1] = number;
  }
}
