import type { Allocation } from '../allocation/allocation.ts';
import { ownBounds } from '../../../base/collections/own-bounds.ts';
import { SortedIntervals } from '../../../base/collections/sorted-intervals.ts';
import { SparseOffsets } from '../../../base/collections/sparse-offsets.ts';

/** A bound for offsets: every offset of every network lies between -FAR and FAR. */
const FAR = 1n << 128n;
const START = -FAR;

/**
 * A point-in-time view of a table's allocations, in address order, which can be read while the table changes.
 *
 *     already read              still to read
 *     |-----------------------> . . . * . . . . * . .      * changed since: this view has the previous allocation
 *
 * Unchanged allocations are read from the table. So a view costs nothing at first, and then about 300 bytes for each change in
 * the part that is still to read.
 */
export class SnapshotView implements Iterable<Allocation> {
  /** Returns the first current allocation that ends at or after an offset. */
  readonly #next: (offset: bigint) => Allocation | undefined;
  readonly #onEnd: () => void;
  /** The first offsets of the allocations that were added, changed, or removed since the view was opened. */
  #changed: SparseOffsets | undefined;
  /** The allocations that were at the `#changed` offsets when the view was opened. */
  #previous: SortedIntervals<Allocation> | undefined;
  /** All allocations that begin before this offset have been read. */
  #position = START;
  /** No unread allocation that is still unchanged begins before this offset. It lets a search pass a run of changes only once. */
  #searched = START;

  /** @param next returns the first current allocation that ends at or after an offset @param onEnd called when everything has been read */
  constructor(next: (offset: bigint) => Allocation | undefined, onEnd: () => void) {
    this.#next = next;
    this.#onEnd = onEnd;
  }

  /**
   * Saves an allocation for this view. Call it before the allocation at an offset is added, changed, or removed.
   *
   * @param previous the allocation before the change
   */
  keep(offset: bigint, previous: Allocation | undefined): void {
    if (offset < this.#position || this.#changed?.has(offset)) return;
    (this.#changed ??= new SparseOffsets(START, 2n * FAR)).add(offset, offset);
    if (previous) (this.#previous ??= new SortedIntervals<Allocation>(ownBounds())).set(previous);
  }

  *[Symbol.iterator](): Generator<Allocation, void, void> {
    for (let next = this.#take(); next; next = this.#take()) {
      this.#position = next.offset + 1n;
      yield next;
    }
    this.#position = FAR;
    this.#onEnd();
  }

  #take(): Allocation | undefined {
    const live = this.#unchanged();
    const previous = this.#previous?.next(this.#position);
    if (!previous || (live && live.offset < previous.offset)) return live;
    this.#previous?.delete(previous);
    return previous;
  }

  #unchanged(): Allocation | undefined {
    const from = this.#searched > this.#position ? this.#searched : this.#position;
    let live = this.#next(from);
    while (live && (live.offset < from || this.#changed?.has(live.offset))) live = this.#next(live.last + 1n);
    this.#searched = live?.offset ?? FAR;
    return live;
  }
}
