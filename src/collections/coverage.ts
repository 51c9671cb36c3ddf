import type { Interval } from './intervals.ts';
import { ownBounds } from './own-bounds.ts';
import { SortedIntervals } from './sorted-intervals.ts';

/** An interval whose offsets are all covered by the same number of spans, `count`. */
interface Part extends Interval {
  readonly count: number;
}

/**
 * Tracks which offsets are covered by at least one span. Spans may overlap and repeat, so each part counts the spans that cover it.
 *
 *     spans   |-----|        parts   |--|==|--|   |--|
 *                |-----| |--|         1  2  1      1
 */
export class Coverage {
  readonly #parts = new SortedIntervals<Part>(ownBounds());

  get isEmpty(): boolean {
    return this.#parts.size === 0;
  }

  add({ offset, last }: Interval): void {
    this.#change(offset, last, 1);
  }

  /** Removes a span that was added earlier. Offsets that another span also covers stay covered. */
  delete({ offset, last }: Interval): void {
    this.#change(offset, last, -1);
  }

  /** All covered parts, in order. */
  values(): Iterable<Interval> {
    return this.#parts.values();
  }

  /** The covered parts that end at `offset` or later, in order. */
  from(offset: bigint): Iterable<Interval> {
    return this.#parts.from(offset);
  }

  #change(first: bigint, last: bigint, by: 1 | -1): void {
    let next = first;
    for (const part of this.#parts.take(first, last)) {
      const start = part.offset < first ? first : part.offset;
      const end = part.last > last ? last : part.last;
      this.#put(part.offset, first - 1n, part.count);
      this.#put(next, start - 1n, by);
      this.#put(start, end, part.count + by);
      this.#put(last + 1n, part.last, part.count);
      next = end + 1n;
    }
    this.#put(next, last, by);
  }

  #put(offset: bigint, last: bigint, count: number): void {
    if (offset <= last && count > 0) this.#parts.set({ offset, last, count });
  }
}
