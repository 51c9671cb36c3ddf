import type { Interval } from '../../../base/collections/intervals.ts';
import { ownBounds } from '../../../base/collections/own-bounds.ts';
import { SortedIntervals } from '../../../base/collections/sorted-intervals.ts';

/** The maximum number of unsorted earmarks, which limits the time that one search spends on sorting. */
const MAX_UNSORTED = 256;

/**
 * Stores earmarks: the offsets that decisions have chosen, but whose events are not durable yet. Most earmarks are removed before any
 * search, so they are sorted only on demand.
 */
export class EarmarkTable {
  /** The earmarks that have not been sorted yet, by their first offset. */
  readonly #unsorted = new Map<bigint, Interval>();
  readonly #sorted = new SortedIntervals<Interval>(ownBounds());

  /** Adds an earmark that overlaps no other. */
  add(earmark: Interval): void {
    if (this.#sorted.size === 0 && this.#unsorted.size < MAX_UNSORTED) this.#unsorted.set(earmark.offset, earmark);
    else this.sorted().set(earmark);
  }

  /** Removes and returns the earmark that includes an offset. */
  remove(offset: bigint): Interval | undefined {
    const earmark = this.#unsorted.get(offset) ?? this.sorted().get(offset);
    if (earmark && !this.#unsorted.delete(offset)) this.#sorted.delete(earmark);
    return earmark;
  }

  /** Returns all earmarks in sorted order. The result is complete only until the next earmark is added. */
  sorted(): SortedIntervals<Interval> {
    if (this.#unsorted.size > 0) {
      for (const earmark of this.#unsorted.values()) this.#sorted.set(earmark);
      this.#unsorted.clear();
    }
    return this.#sorted;
  }
}
