import type { Bounds, Intervals } from './intervals.ts';

/**
 * The maximum number of values in a chunk. An insertion moves half a chunk on average, or 2 KB, and one million values need 2,000 to 4,000
 * chunks.
 */
const CHUNK_SIZE = 512;
const HALF = CHUNK_SIZE / 2;
/** A chunk with fewer values is merged with a neighbor, if the result has room to grow. */
const MIN_SIZE = CHUNK_SIZE / 4;
const MAX_MERGED = (CHUNK_SIZE / 4) * 3;

/**
 * Intervals of a large space, in sorted chunks of sorted values.
 *
 *     chunks   [ 0–0 5–9 … ] [ 700–700 701–701 … ] [ 2^64–2^64 … ]
 *
 * A full chunk is split in the middle, or after the previous insertion if values arrive in ascending order. So chunks stay full
 * during a bulk load. A value takes 9 bytes then, and 11 to 16 bytes in any other order.
 */
export class SortedIntervals<V> implements Intervals<V> {
  readonly #bounds: Bounds<V>;
  readonly #chunks: V[][] = [];
  /** The first offset of each chunk, rounded to a double and kept in one array, so that a search reads values only to break a tie. */
  readonly #starts: number[] = [];
  #size = 0;
  /** Incremented when values move, so that an iteration knows that it must search its position again. */
  #moves = 0;
  #newest: V | undefined;

  /** @param bounds reads a value's interval, which must stay readable until the value is deleted */
  constructor(bounds: Bounds<V>) {
    this.#bounds = bounds;
  }

  get size(): number {
    return this.#size;
  }

  get(offset: bigint): V | undefined {
    const chunk = this.#chunks[this.#chunkAt(offset)];
    const value = chunk?.[this.#indexAt(chunk, offset)];
    return value !== undefined && this.#bounds.offset(value) <= offset ? value : undefined;
  }

  next(offset: bigint): V | undefined {
    const at = this.#chunkAt(offset);
    const chunk = this.#chunks[at] ?? [];
    return chunk[this.#indexAt(chunk, offset)] ?? this.#chunks[at + 1]?.[0];
  }

  batch(offset: bigint): V[] {
    const at = this.#chunkAt(offset);
    const chunk = this.#chunks[at] ?? [];
    const rest = chunk.slice(this.#indexAt(chunk, offset));
    return rest.length > 0 ? rest : [...(this.#chunks[at + 1] ?? [])];
  }

  set(value: V): void {
    const offset = this.#bounds.offset(value);
    const at = this.#chunkAt(offset);
    const chunk = this.#chunks[at];
    if (!chunk) {
      this.#splice(0, 0, [value]);
      this.#added(value);
      return;
    }
    const index = this.#indexAt(chunk, offset);
    if (this.#begins(chunk[index], offset)) {
      chunk[index] = value;
      return;
    }
    if (chunk.length === CHUNK_SIZE) this.#insertIntoFull(at, chunk, index, value);
    else insert(chunk, index, value);
    if (index === 0) this.#updateStart(at);
    this.#added(value);
  }

  delete(value: V): void {
    const offset = this.#bounds.offset(value);
    const at = this.#chunkAt(offset);
    const chunk = this.#chunks[at];
    if (!chunk) return;
    const index = this.#indexAt(chunk, offset);
    if (!this.#begins(chunk[index], offset)) return;
    if (index === 0) chunk.shift();
    else chunk.splice(index, 1);
    this.#size--;
    this.#moves++;
    if (index === 0) this.#updateStart(at);
    this.#mergeNeighbor(at);
  }

  /** Replaces an existing value with `by`, whose interval must lie within the old interval. */
  replace(value: V, by: V): void {
    const offset = this.#bounds.offset(value);
    const at = this.#chunkAt(offset);
    const chunk = this.#chunks[at] ?? [];
    const index = this.#indexAt(chunk, offset);
    if (!this.#begins(chunk[index], offset)) return;
    chunk[index] = by;
    this.#moves++;
    if (index === 0) this.#updateStart(at);
  }

  /** Deletes all values that overlap `first` to `last`, and returns them in order. */
  take(first: bigint, last: bigint): V[] {
    const start = this.#chunkAt(first);
    const taken: V[][] = [];
    let emptied = 0;
    for (let at = start; at < this.#chunks.length; at++) {
      const chunk = this.#chunks[at] ?? [];
      const index = this.#indexAt(chunk, first);
      let end = index;
      while (end < chunk.length && this.#offset(chunk[end], last) <= last) end++;
      const more = end === chunk.length;
      if (end > index) taken.push(chunk.splice(index, end - index));
      if (index === 0) this.#updateStart(at);
      if (chunk.length === 0) emptied++;
      if (!more) break;
    }

    const values = taken.length === 1 ? (taken[0] ?? []) : taken.flat();
    if (values.length === 0) return values;
    this.#size -= values.length;
    this.#moves++;

    // Only the first and the last chunk of the range can keep values, so the emptied chunks are adjacent and one splice removes them.
    if (emptied > 0) this.#splice(this.#chunks[start]?.length === 0 ? start : start + 1, emptied);
    this.#mergeNeighbor(start + 1);
    this.#mergeNeighbor(start);
    return values;
  }

  *from(offset: bigint): Generator<V, void, void> {
    let at = this.#chunkAt(offset);
    let index = this.#indexAt(this.#chunks[at] ?? [], offset);
    let moves = this.#moves;
    for (let chunk = this.#chunks[at]; chunk; chunk = this.#chunks[at]) {
      const value = chunk[index];
      if (value === undefined) {
        at++;
        index = 0;
        continue;
      }
      const last = this.#bounds.last(value); // the value may be deleted before the next step
      yield value;
      index++;
      if (moves === this.#moves) continue;
      moves = this.#moves;
      at = this.#chunkAt(last);
      const here = this.#chunks[at] ?? [];
      index = this.#indexAt(here, last);
      if (this.#offset(here[index], last + 1n) <= last) index++;
    }
  }

  /** All values in order. */
  values(): V[] {
    return ([] as V[]).concat(...this.#chunks); // ten times as fast as flat()
  }

  /** The last chunk that begins at `offset` or earlier; 0 when there is none. */
  #chunkAt(offset: bigint): number {
    const rounded = Number(offset);
    let low = 0;
    let high = this.#chunks.length - 1;
    let middle = high; // start at the end, where ascending values belong
    while (low < high) {
      const start = this.#starts[middle] ?? 0;
      if (start < rounded || (start === rounded && this.#offset(this.#chunks[middle]?.[0], offset + 1n) <= offset)) {
        low = middle;
      } else {
        high = middle - 1;
      }
      middle = (low + high + 1) >>> 1;
    }
    return low;
  }

  /** Returns the index of the chunk's first value that ends at `offset` or later, or the chunk's length if there is none. */
  #indexAt(chunk: readonly V[], offset: bigint): number {
    let low = 0;
    let high = chunk.length;
    let middle = high - 1; // start at the end, where ascending values belong
    while (low < high) {
      const value = chunk[middle];
      if (value !== undefined && this.#bounds.last(value) < offset) low = middle + 1;
      else high = middle;
      middle = (low + high) >>> 1;
    }
    return low;
  }

  #offset(value: V | undefined, otherwise: bigint): bigint {
    return value === undefined ? otherwise : this.#bounds.offset(value);
  }

  #begins(value: V | undefined, offset: bigint): boolean {
    return value !== undefined && this.#bounds.offset(value) === offset;
  }

  /** Replaces `count` chunks, starting at index `at`, with the given chunks. */
  #splice(at: number, count: number, ...chunks: V[][]): void {
    this.#chunks.splice(at, count, ...chunks);
    this.#starts.splice(at, count, ...chunks.map((chunk) => Number(this.#offset(chunk[0], 0n))));
  }

  /** Updates the start of a chunk after its first value has changed. */
  #updateStart(at: number): void {
    const first = this.#chunks[at]?.[0];
    if (first !== undefined) this.#starts[at] = Number(this.#bounds.offset(first));
  }

  #added(value: V): void {
    this.#size++;
    this.#moves++;
    this.#newest = value;
  }

  #insertIntoFull(at: number, chunk: V[], index: number, value: V): void {
    const ascending = index > HALF && chunk[index - 1] === this.#newest;
    const cut = ascending ? index : HALF;
    if (cut === chunk.length) {
      this.#splice(at + 1, 0, [value]);
      return;
    }
    const left = chunk.slice(0, cut);
    const right = chunk.slice(cut);
    if (index <= cut) insert(left, index, value);
    else insert(right, index - cut, value);
    this.#splice(at, 1, left, right);
  }

  #mergeNeighbor(at: number): void {
    const chunk = this.#chunks[at];
    if (!chunk || chunk.length >= MIN_SIZE) return;
    if (chunk.length === 0) {
      this.#splice(at, 1);
      return;
    }
    for (const left of [at, at - 1]) {
      const first = this.#chunks[left];
      const second = this.#chunks[left + 1];
      if (!first || !second || first.length + second.length > MAX_MERGED) continue;
      this.#splice(left, 2, first.concat(second));
      return;
    }
  }
}

function insert<V>(chunk: V[], index: number, value: V): void {
  if (index === chunk.length) chunk.push(value);
  else chunk.splice(index, 0, value);
}
