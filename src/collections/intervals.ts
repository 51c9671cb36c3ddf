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
  /** Adds a value, or replaces the one that begins at the same offset. It is within the space and overlaps no other. */
  set(value: V): void;
  /** Deletes the value that begins at the same offset as this one, if there is one. */
  delete(value: V): void;
  /** The first value that ends at `offset` or later. */
  next(offset: bigint): V | undefined;
  /** The value that {@link next} returns and some that follow, in order: at most 1,024, for far less than a call for each. */
  batch(offset: bigint): readonly V[];
  /**
   * The values that end at `offset` or later, in order. The table may change between two steps: it continues with
   * the first value that begins after the end of the previous one.
   */
  from(offset: bigint): Generator<V, void, void>;
}
