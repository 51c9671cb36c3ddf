import { Bitset } from './bitset.ts';
import type { Bounds, Intervals } from './intervals.ts';

const PAGE_BITS = 10;
const PAGE_SIZE = 1 << PAGE_BITS;

/**
 * Intervals of a small space (at most 2^32), with a slot for each offset in pages of 1,024 that are created on first use. A value
 * is a number from 1 on, and is in every slot of its interval; 0 marks an empty slot.
 *
 * A Map is limited to 2^24 entries, and keeps a deleted entry in its bucket until the next rehash. Allocating the same address
 * repeatedly then becomes slow in a large, full network.
 */
export class PagedIntervals implements Intervals<number> {
  readonly #pages: (Uint32Array | undefined)[];
  /** The number of used slots of each page. An empty page is kept, because the next address is probably in it. */
  readonly #used: Uint16Array;
  /** The pages that are not empty. */
  readonly #inUse: Bitset;
  readonly #low: bigint;
  readonly #slots: number;
  readonly #bounds: Bounds<number>;
  #size = 0;

  /** An empty table for offsets `low` to `low + size - 1`. */
  constructor(low: bigint, size: bigint, bounds: Bounds<number>) {
    const pages = Math.ceil(Number(size) / PAGE_SIZE);
    this.#pages = new Array<undefined>(pages).fill(undefined);
    this.#used = new Uint16Array(pages);
    this.#inUse = new Bitset(pages);
    this.#bounds = bounds;
    this.#low = low;
    this.#slots = Number(size);
  }

  get size(): number {
    return this.#size;
  }

  /**
   * Fills this empty table with the pages of another table, whose values must all lie within this space.
   *
   * @returns false, with no change, unless both tables consist of whole pages and their page boundaries are aligned
   */
  takePages(other: PagedIntervals): boolean {
    if ((other.#low - this.#low) % BigInt(PAGE_SIZE) !== 0n) return false;
    if (this.#slots % PAGE_SIZE !== 0 || other.#slots % PAGE_SIZE !== 0) return false;
    const shift = this.#slot(other.#low) / PAGE_SIZE;
    for (let page = other.#inUse.next(0); page !== undefined; page = other.#inUse.next(page + 1)) {
      this.#pages[page + shift] = other.#pages[page];
      this.#used[page + shift] = other.#used[page] ?? 0;
      this.#inUse.add(page + shift);
    }
    this.#size = other.#size;
    return true;
  }

  get(offset: bigint): number | undefined {
    const slot = this.#slot(offset);
    if (slot < 0 || slot >= this.#slots) return undefined;
    return this.#pages[slot >>> PAGE_BITS]?.[slot & (PAGE_SIZE - 1)] || undefined;
  }

  set(value: number): void {
    const offset = this.#bounds.offset(value);
    if (!this.#clear(offset)) this.#size++;
    this.#fill(offset, this.#bounds.last(value), value);
  }

  delete(value: number): void {
    if (this.#clear(this.#bounds.offset(value))) this.#size--;
  }

  next(offset: bigint): number | undefined {
    return this.#firstFrom(Math.max(0, this.#slot(offset)));
  }

  batch(offset: bigint): number[] {
    const first = this.next(offset);
    if (first === undefined) return [];
    const slot = this.#slot(this.#bounds.last(first));
    const slots = this.#pages[slot >>> PAGE_BITS] as Uint32Array;
    const end = Math.min(PAGE_SIZE, this.#slots - (slot & -PAGE_SIZE));
    const values = new Array<number>(end);
    let count = 1;
    values[0] = first;
    for (let index = slot & (PAGE_SIZE - 1), previous = first; index < end; index++) {
      const value = slots[index] as number;
      if (value !== 0 && value !== previous) values[count++] = previous = value;
    }
    values.length = count;
    return values;
  }

  *from(offset: bigint): Generator<number, void, void> {
    let value = this.next(offset);
    while (value !== undefined) {
      const last = this.#bounds.last(value); // the value may be deleted before the next step
      yield value;
      value = this.next(last + 1n);
      // If the caller replaced the yielded value with a longer one, `next` finds that replacement. Skip it.
      if (value !== undefined && this.#bounds.offset(value) <= last) value = this.next(this.#bounds.last(value) + 1n);
    }
  }

  #firstFrom(slot: number): number | undefined {
    if (slot >= this.#slots) return undefined;
    let index = slot & (PAGE_SIZE - 1);
    const first = slot >>> PAGE_BITS;
    for (let page = this.#inUse.next(first); page !== undefined; page = this.#inUse.next(page + 1)) {
      if (page > first) index = 0;
      const slots = this.#pages[page];
      for (; slots && index < slots.length; index++) if (slots[index]) return slots[index];
    }
    return undefined;
  }

  /** Clears the slots of the value that begins at an offset. */
  #clear(offset: bigint): boolean {
    const current = this.get(offset);
    if (current === undefined || this.#bounds.offset(current) !== offset) return false;
    this.#fill(offset, this.#bounds.last(current), 0);
    return true;
  }

  /** Writes a value to all slots of an interval, which must be empty. If `content` is 0, it clears the slots, which must all be in use. */
  #fill(offset: bigint, last: bigint, content: number): void {
    const stop = this.#slot(last);
    for (let slot = this.#slot(offset), end = slot; slot <= stop; slot = end + 1) {
      const page = slot >>> PAGE_BITS;
      end = Math.min(stop, slot | (PAGE_SIZE - 1));
      const slots = (this.#pages[page] ??= new Uint32Array(Math.min(PAGE_SIZE, this.#slots)));
      slots.fill(content, slot & (PAGE_SIZE - 1), (end & (PAGE_SIZE - 1)) + 1);
      const used = (this.#used[page] ?? 0) + (content ? end - slot + 1 : slot - end - 1);
      this.#used[page] = used;
      if (used > 0) this.#inUse.add(page);
      else this.#inUse.delete(page);
    }
  }

  /** Converts an offset to a slot number. Far outside the space, the result is rounded but still out of bounds. */
  #slot(offset: bigint): number {
    return Number(offset - this.#low);
  }
}
