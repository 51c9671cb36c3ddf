import type { BytePattern } from '../../collections/byte-pattern.ts';
import { byteAt, type SlabAllocator } from '../../collections/slab-allocator.ts';
import type { Allocation } from '../allocation.ts';
import { type Fact, FACTS, NUMBER_OF, OFFSET_LENGTH, WIDE } from './record-format.ts';

const ZERO = 0x30;
const UNKNOWN = -1;
/** Glances that the filter of a block counts as. */
const FILTER = 2000;

interface Records {
  read(record: number): Allocation;
  last(record: number): bigint;
  isRange(record: number): boolean;
}

/** Chooses the allocations that are worth reading. It must not keep the cursor, which moves on to the next record. */
export type RecordPredicate = (cursor: RecordCursor) => boolean;

/** Some facts as one number, for {@link RecordCursor.facts}. */
export function factsOf(...facts: readonly Fact[]): number {
  return facts.reduce((all, fact) => all | (1 << NUMBER_OF[fact]), 0);
}

/**
 * Looks at the bytes of a record of {@link ./allocation-records.ts} where they are. To read an allocation takes up to two
 * microseconds; a glance takes a fiftieth of that, because it creates no object and no text.
 */
export class RecordCursor {
  /** What the last {@link find} took, in glances, apart from the records that it skipped. */
  work = 0;
  readonly #slabs: SlabAllocator;
  readonly #records: Records;
  #predicate: object = {};
  #record = 0;
  #facts = UNKNOWN;
  #bytes = new Uint8Array(0);
  /** Where each text begins and ends: that of the VM, then those of the facts by their numbers. */
  readonly #bounds = new Int32Array(2 * (FACTS.length + 1));
  /** A record whose block had no filter. */
  #unindexed: number | undefined;

  constructor(slabs: SlabAllocator, records: Records) {
    this.#slabs = slabs;
    this.#records = records;
  }

  /** The index of the first record that passes a predicate, from an index on; -1: none does. */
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
    // One filter at most, so that a call stays short, and only for a search that is long.
    if (this.#unindexed !== undefined && at === records.length) {
      slabs.index(this.#unindexed);
      this.work += FILTER;
    }
    this.#unindexed = undefined;
    return at < records.length ? at : -1;
  }

  /** Which facts are set; test them with {@link factsOf}. */
  get facts(): number {
    return this.#facts === UNKNOWN ? this.#parse() : this.#facts;
  }

  /** Whether a text has characters beyond Latin-1, so that its bytes are not its characters. */
  get isWide(): boolean {
    return (this.facts & WIDE) !== 0;
  }

  get hasVm(): boolean {
    return this.facts !== UNKNOWN && this.#bounds[0] !== this.#bounds[1];
  }

  /** Whether it has more than one address. */
  get isRange(): boolean {
    return this.#records.isRange(this.#record);
  }

  /** The offset of its last address. */
  get last(): bigint {
    return this.#records.last(this.#record);
  }

  /** When the lease expires; milliseconds since 1970. Infinity: never. */
  get expiry(): number {
    return this.scan(NUMBER_OF.expires_at, digitsOf) ?? Infinity;
  }

  /** Passes the bytes of a fact to a function; undefined: it is not set. @param fact its number */
  scan<T>(fact: number, read: (bytes: Uint8Array, from: number, until: number) => T): T | undefined {
    if ((this.facts & (1 << fact)) === 0) return undefined;
    return read(this.#bytes, this.#bounds[2 * fact] as number, this.#bounds[2 * fact + 1] as number);
  }

  /** Whether the bytes have a pattern, also outside of the texts. */
  contains(pattern: BytePattern): boolean {
    const record = this.#record;
    return pattern.indexIn(this.#slabs.bytesOf(record), byteAt(record) + 8, this.#slabs.endOf(record)) >= 0;
  }

  /** The {@link facts} of this record and of those nearby, which may belong to any network: what is skipped tells about them. */
  get factsNearby(): number {
    return this.#slabs.marksOf(this.#record);
  }

  /** False only if the record neither {@link contains} a pattern nor {@link isWide}. It depends on others, as {@link factsNearby}. */
  isNear(pattern: BytePattern): boolean {
    if ((this.factsNearby & WIDE) !== 0) return true;
    const isNear = this.#slabs.mayContain(this.#record, pattern);
    if (isNear === undefined) this.#unindexed = this.#record;
    return isNear ?? true;
  }

  /** Spares the predicate the records nearby, when {@link factsNearby} or {@link isNear} show that none of them can pass. */
  skipNearby(): false {
    this.#slabs.skip(this.#record, this.#predicate);
    return false;
  }

  read(): Allocation {
    return this.#records.read(this.#record);
  }

  /** As {@link ../../collections/bytes.ts} reads texts, but without a call for each byte. */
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

/** The number that some bytes spell. */
function digitsOf(bytes: Uint8Array, from: number, until: number): number {
  let value = 0;
  for (let at = from; at < until; at++) {
    const digit = (bytes[at] as number) - ZERO;
    if (digit < 0 || digit > 9) return Number(String.fromCharCode(...bytes.subarray(from, until)));
    value = value * 10 + digit;
  }
  return value;
}
