import { HashIndex } from '../../../base/collections/hash-index.ts';
import type { SlabAllocator } from '../../../base/collections/slab-allocator.ts';
import type { Steps } from '../../../base/collections/steps.ts';
import { factMaskOf } from './record-cursor.ts';

/** The cost of indexing one record; see {@link Steps}. */
const ADD = 2;

/** Maps each host name, alias, and PTR name to the records that have it. An entry takes 11 to 13 bytes. */
export class DnsNameIndex {
  readonly #slabs: SlabAllocator;
  readonly #namesOf: (record: number) => readonly string[];
  readonly #index: HashIndex;
  /** The records below this number are indexed. {@link fill} raises it. */
  #end = 0;

  /** @param seed the hash seed */
  constructor(slabs: SlabAllocator, namesOf: (record: number) => readonly string[], seed: number) {
    this.#slabs = slabs;
    this.#namesOf = namesOf;
    this.#index = new HashIndex(() => true, seed);
    this.#index.reserve(slabs.countMarked(factMaskOf('hostname')));
  }

  /** Indexes the existing records. Records may change between two steps. Several callers may interleave, and each may stop at any step. */
  *fill(): Steps {
    while (this.#end < Infinity) {
      const { slots, end } = this.#slabs.blockAt(this.#end);
      this.#end = end;
      for (const record of slots) this.add(record);
      yield ADD * slots.length;
    }
  }

  /** Hash collisions may add false positives. While a network is being replaced, the result also has the records of its copy. */
  recordsOf(name: string): number[] {
    return this.#index.all(name);
  }

  add(record: number): void {
    if (record < this.#end) for (const name of this.#namesOf(record)) this.#index.add(name, record);
  }

  /** Call it before the record is freed. */
  delete(record: number): void {
    if (record < this.#end) for (const name of this.#namesOf(record)) this.#index.delete(name, record);
  }
}
