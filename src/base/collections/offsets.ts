/*
 * This folder has compact data structures for millions of entries. They work on integer offsets instead of IP addresses, and the valid
 * offsets of a structure are called its space.
 *
 * The two main interfaces are `Offsets` (below), a set, and `Intervals` (intervals.ts), a table of values that each cover a range. Both
 * have one implementation for small spaces and one for large spaces; make-offsets.ts and make-intervals.ts choose between them.
 * `SlabAllocator` stores records that are encoded with bytes.ts, `HashIndex` finds them by key, and `BytePattern` and `GramFilter` search
 * their text. Long work is written as a generator (steps.ts), so that the caller can pause it.
 */

/** A set of offsets that can be searched for members, runs, and gaps. Offsets outside its space are never members. */
export interface Offsets {
  readonly count: bigint;
  copy(): Offsets;
  has(offset: bigint): boolean;
  /**
   * Returns the fraction of the offsets `first` to `last` (inclusive) that are members. It is exactly 0 only if none is a member, and
   * exactly 1 only if all are. If the range has many runs, the result may be an estimate.
   */
  share(first: bigint, last: bigint): number;
  /** Adds `first` to `last`, inclusive. */
  add(first: bigint, last: bigint): void;
  /** Deletes `first` to `last`, inclusive. */
  delete(first: bigint, last: bigint): void;
  /** Returns the first member at or after `from`. */
  next(from: bigint): bigint | undefined;
  /** Returns the first offset at or after `from` that begins a run of `count` consecutive members (1 or more). */
  nextRun(from: bigint, count: bigint): bigint | undefined;
  /** Returns the first non-member at or after `from`, but at most `until`. The result may be the offset just past the end of the space. */
  gap(from: bigint, until?: bigint): bigint;
}
