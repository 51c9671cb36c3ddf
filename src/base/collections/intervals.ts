/** The offsets `offset` to `last`, inclusive. */
export interface Interval {
  readonly offset: bigint;
  readonly last: bigint;
}

/** Reads where the values of a table begin and end. */
export interface Bounds<V> {
  readonly offset: (value: V) => bigint;
  readonly last: (value: V) => bigint;
}

/** An ordered table of values with one interval each. Intervals never overlap. */
export interface Intervals<V> {
  /** The number of values. */
  readonly size: number;
  /** The value whose interval includes the offset. */
  get(offset: bigint): V | undefined;
  /** Adds a value, or replaces the value that begins at the same offset. The value must lie within the space and overlap no other. */
  set(value: V): void;
  /** Deletes the value that begins at the same offset as this one, if there is one. */
  delete(value: V): void;
  /** The first value that ends at `offset` or later. */
  next(offset: bigint): V | undefined;
  /**
   * Returns the value that {@link next} would return and some following values, in order, at most 1,024 in all. This is much cheaper than
   * one call per value.
   */
  batch(offset: bigint): readonly V[];
  /**
   * Iterates in order over the values that end at `offset` or later. The table may change during the iteration, which then continues with
   * the first value that begins after the end of the previously yielded value.
   */
  from(offset: bigint): Generator<V, void, void>;
}
