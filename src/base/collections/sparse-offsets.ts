import type { Offsets } from './offsets.ts';
import type { Interval } from './intervals.ts';
import { ownBounds } from './own-bounds.ts';
import { SortedIntervals } from './sorted-intervals.ts';

/** The maximum number of runs that {@link SparseOffsets.share} reads; it estimates its result from them. */
const SAMPLE = 32;

/**
 * A set of offsets in a large space, stored as runs that neither overlap nor touch.
 *
 *     members   0 1 2 . . 5 . 7 8      runs   0–2  5–5  7–8
 *
 * The cost depends on the number of runs, not on the number of members.
 */
export class SparseOffsets implements Offsets {
  readonly #runs = new SortedIntervals<Interval>(ownBounds());
  readonly #low: bigint;
  readonly #high: bigint;
  #count = 0n;

  /** An empty set for offsets `low` to `low + size - 1`. */
  constructor(low: bigint, size: bigint) {
    this.#low = low;
    this.#high = low + size - 1n;
  }

  copy(): SparseOffsets {
    const copy = new SparseOffsets(this.#low, this.#high - this.#low + 1n);
    for (const { offset, last } of this.#runs.values()) copy.#put(offset, last);
    return copy;
  }

  get count(): bigint {
    return this.#count;
  }

  has(offset: bigint): boolean {
    return this.#runs.get(offset) !== undefined;
  }

  share(first: bigint, last: bigint): number {
    let members = 0n;
    let size = last - first + 1n;
    let runs = 0;
    for (const run of this.#runs.from(first)) {
      if (run.offset > last) break;
      const end = run.last < last ? run.last : last;
      members += end - (run.offset > first ? run.offset : first) + 1n;
      if (++runs < SAMPLE) continue;
      size = end - first + 2n; // the sample includes the offset after the run, which is not a member
      break;
    }
    return members === size ? 1 : Math.min(Number(members) / Number(size), 1 - Number.EPSILON);
  }

  add(first: bigint, last: bigint): void {
    let start = first < this.#low ? this.#low : first;
    let end = last > this.#high ? this.#high : last;
    if (start > end) return;
    for (const run of this.#runs.take(start - 1n, end + 1n)) {
      this.#count -= length(run);
      if (run.offset < start) start = run.offset;
      if (run.last > end) end = run.last;
    }
    this.#put(start, end);
  }

  delete(first: bigint, last: bigint): void {
    const run = this.#runs.next(first);
    if (first > last || !run || run.offset > last) return;
    if (run.offset === first && run.last > last) {
      // The common case: a strategy chooses the first free offset.
      this.#runs.replace(run, { offset: last + 1n, last: run.last });
      this.#count -= last - first + 1n;
      return;
    }
    for (const run of this.#runs.take(first, last)) {
      this.#count -= length(run);
      if (run.offset < first) this.#put(run.offset, first - 1n);
      if (run.last > last) this.#put(last + 1n, run.last);
    }
  }

  next(from: bigint): bigint | undefined {
    const offset = this.#runs.next(from)?.offset;
    return offset !== undefined && offset < from ? from : offset;
  }

  nextRun(from: bigint, count: bigint): bigint | undefined {
    for (const { offset, last } of this.#runs.from(from)) {
      const first = offset < from ? from : offset;
      if (first + count <= last + 1n) return first;
    }
    return undefined;
  }

  gap(from: bigint, until?: bigint): bigint {
    const run = this.#runs.get(from);
    if (!run) return from;
    return until !== undefined && until <= run.last ? until : run.last + 1n;
  }

  #put(offset: bigint, last: bigint): void {
    const run = { offset, last };
    this.#runs.set(run);
    this.#count += length(run);
  }
}

function length(run: Interval): bigint {
  return run.last - run.offset + 1n;
}
