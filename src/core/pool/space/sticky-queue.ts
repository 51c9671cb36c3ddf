import type { Interval } from '../../../base/collections/intervals.ts';
import { clipSpans, type Span } from '../../../base/collections/span.ts';
import { SparseOffsets } from '../../../base/collections/sparse-offsets.ts';

/**
 * Offsets of one region, ordered by a time and then by address. The region is laid out once for each millisecond, so that an ordinary set
 * keeps that order, and a range of any size is one entry.
 *
 *     keys   | the region at time 0 | the region at time 1 | …
 */
export class StickyQueue {
  readonly #region: readonly Span[];
  readonly #first: bigint;
  readonly #width: bigint;
  readonly #keys: SparseOffsets;

  /** @param region sorted and merged; offsets outside it are ignored */
  constructor(region: readonly Span[]) {
    this.#region = region;
    this.#first = region[0]?.first ?? 0n;
    this.#width = (region.at(-1)?.last ?? 0n) - this.#first + 1n;
    this.#keys = new SparseOffsets(0n, this.#width * BigInt(Number.MAX_SAFE_INTEGER));
  }

  add(offsets: Interval, time: number): void {
    this.#change('add', offsets, time);
  }

  delete(offsets: Interval, time: number): void {
    this.#change('delete', offsets, time);
  }

  /** Returns the first offset that `skip` accepts. @param skip returns the last offset to skip, or undefined to accept the offset */
  find(skip: (offset: bigint) => bigint | undefined): bigint | undefined {
    for (let key = this.#keys.next(0n); key !== undefined;) {
      const position = key % this.#width;
      const last = skip(this.#first + position);
      if (last === undefined) return this.#first + position;
      const next = last - this.#first + 1n;
      key = this.#keys.next(key - position + (next < this.#width ? next : this.#width));
    }
    return undefined;
  }

  #change(method: 'add' | 'delete', { offset, last }: Interval, time: number): void {
    const base = BigInt(Math.ceil(time)) * this.#width - this.#first;
    for (const span of clipSpans(this.#region, offset, last)) this.#keys[method](base + span.first, base + span.last);
  }
}
