import type { BytePattern } from '../../../base/collections/byte-pattern.ts';
import { byteAt, type SlabAllocator } from '../../../base/collections/slab-allocator.ts';
import type { Allocation } from '../allocation/allocation.ts';
import { FACTS, NUMBER_OF, OFFSET_LENGTH, type RecordFact, WIDE } from './record-format.ts';

const ZERO = 0x30;
const UNKNOWN = -1;
/** The cost of building the search filter for one block of the {@link SlabAllocator}, in the units of {@link RecordCursor.work}. */
const FILTER = 2000;

interface Records {
  read(record: number): Allocation;
  last(record: number): bigint;
  isRange(record: number): boolean;
}

/** Tests whether a record is worth decoding. The predicate must not keep the cursor, which moves on to the next record. */
export type RecordPredicate = (cursor: RecordCursor) => boolean;

/** Returns a bit mask of these facts, to test against {@link RecordCursor.facts}. */
export function factMaskOf(...facts: readonly RecordFact[]): number {
  return facts.reduce((all, fact) => all | (1 << NUMBER_OF[fact]), 0);
}

/**
 * Inspects the bytes of a record (see {@link ./allocation-records.ts}) in place. Decoding an allocation takes up to two microseconds;
 * inspecting a record takes a fiftieth of that, because it creates no objects or strings.
 */
export class RecordCursor {
  /** The work that the last {@link find} did, where inspecting one record is one unit. Skipped records are not counted. */
  work = 0;
  readonly #slabs: SlabAllocator;
  readonly #records: Records;
  #predicate: object = {};
  #record = 0;
  #facts = UNKNOWN;
  #bytes = new Uint8Array(0);
  /** The start and end position of each text: first the VM ID, and then the facts, indexed by their numbers. */
  readonly #bounds = new Int32Array(2 * (FACTS.length + 1));
  /** A record in a block that has no search filter yet. {@link find} may build that filter before it returns. */
  #unindexed: number | undefined;

  constructor(slabs: SlabAllocator, records: Records) {
    this.#slabs = slabs;
    this.#records = records;
  }

  /** Returns the index of the first record at or after `from` that passes the predicate, or -1 if none does. */
  find(records: readonly number[], from: number, predicate: RecordPredicate): number {
    const slabs = this.#slabs;
    this.#predicate = predicate;
    this.work = 0;
    let at = slabs.firstFor(predicate, records, from);
    for (; at < records.length; at = slabs.firstFor(predicate, records, at + 1)) {
      this.#record = records[at] as number;
      this.#facts = UNKNOWN;
      this.work++;
      if (predicate(this)) break;
    }
    // Build a filter only if the search reached the end of the batch without a match, which indicates a long search. Build at most one per
    // call, so that the call stays short.
    if (this.#unindexed !== undefined && at === records.length) {
      slabs.index(this.#unindexed);
      this.work += FILTER;
    }
    this.#unindexed = undefined;
    return at < records.length ? at : -1;
  }

  /** A bit mask of the facts that are set; test it with {@link factMaskOf}. */
  get facts(): number {
    return this.#facts === UNKNOWN ? this.#parse() : this.#facts;
  }

  /** Whether any text in the record has characters beyond Latin-1, and so is stored with two bytes per character. */
  get isWide(): boolean {
    return (this.facts & WIDE) !== 0;
  }

  get hasVm(): boolean {
    return this.facts !== UNKNOWN && this.#bounds[0] !== this.#bounds[1];
  }

  /** Whether the allocation has more than one address. */
  get isRange(): boolean {
    return this.#records.isRange(this.#record);
  }

  /** The offset of the allocation's last address. */
  get last(): bigint {
    return this.#records.last(this.#record);
  }

  /** When the lease expires, in milliseconds since 1970, or Infinity if there is no lease. */
  get expiry(): number {
    return this.scan(NUMBER_OF.expires_at, digitsOf) ?? Infinity;
  }

  /** Calls `read` with the bytes of a fact, or returns undefined if the fact is not set. @param fact the fact's number */
  scan<T>(fact: number, read: (bytes: Uint8Array, from: number, until: number) => T): T | undefined {
    if ((this.facts & (1 << fact)) === 0) return undefined;
    return read(this.#bytes, this.#bounds[2 * fact] as number, this.#bounds[2 * fact + 1] as number);
  }

  /** Whether the record's bytes contain a pattern. The match may lie outside the texts. */
  contains(pattern: BytePattern): boolean {
    const record = this.#record;
    return pattern.indexIn(this.#slabs.bytesOf(record), byteAt(record) + 8, this.#slabs.endOf(record)) >= 0;
  }

  /**
   * The combined {@link facts} of all records that share this record's block of memory. Those records may belong to any network, so a
   * search that skips blocks by this mask reveals something about other networks.
   */
  get factsNearby(): number {
    return this.#slabs.marksOf(this.#record);
  }

  /**
   * Whether any record in this record's block may contain the pattern. If the result is false, neither {@link contains} nor {@link isWide}
   * is true for this record. Like {@link factsNearby}, the result depends on other records.
   */
  isNear(pattern: BytePattern): boolean {
    if ((this.factsNearby & WIDE) !== 0) return true;
    const isNear = this.#slabs.mayContain(this.#record, pattern);
    if (isNear === undefined) this.#unindexed = this.#record;
    return isNear ?? true;
  }

  /** Skips the other records of this block. Call it when {@link factsNearby} or {@link isNear} shows that none can pass the predicate. */
  skipNearby(): false {
    this.#slabs.skip(this.#record, this.#predicate);
    return false;
  }

  read(): Allocation {
    return this.#records.read(this.#record);
  }

  /** Locates the record's texts. It decodes them like base/collections/bytes.ts, but inline, to avoid a call for each byte. */
  #parse(): number {
    const record = this.#record;
    const bytes = (this.#bytes = this.#slabs.bytesOf(record));
    const bounds = this.#bounds;
    const end = this.#slabs.endOf(record);
    let at = byteAt(record) + 8;
    at += 1 + ((bytes[at] as number) & OFFSET_LENGTH);
    let facts = 0;
    let fact = 0;
    do {
      let size = 0;
      for (let shift = 0, byte = 0x80; byte > 0x7f; shift += 7) {
        byte = bytes[at++] as number;
        size |= (byte & 0x7f) << shift;
      }
      facts |= size & 1 ? WIDE | (1 << fact) : 1 << fact;
      bounds[2 * fact] = at;
      at += size & 1 ? size - 1 : size >>> 1;
      bounds[2 * fact + 1] = at;
      fact = at < end ? (bytes[at++] as number) : 0;
    } while (fact !== 0);
    return (this.#facts = facts);
  }
}

/** Parses a decimal number from bytes. */
function digitsOf(bytes: Uint8Array, from: number, until: number): number {
  let value = 0;
  for (let at = from; at < until; at++) {
    const digit = (bytes[at] as number) - ZERO;
    if (digit < 0 || digit > 9) return Number(String.fromCharCode(...bytes.subarray(from, until)));
    value = value * 10 + digit;
  }
  return value;
}
