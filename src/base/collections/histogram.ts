/** Counts values in buckets. Adding a value costs a few nanoseconds, which is cheap enough for every request. */
export class Histogram {
  /** The upper bounds of the buckets, ascending. `counts` has one extra bucket for values above the last bound. */
  readonly bounds: readonly number[];
  /** The number of values in each bucket: above the previous bound, and at most the bucket's own bound. */
  readonly counts: Float64Array;
  sum = 0;

  constructor(bounds: readonly number[]) {
    this.bounds = bounds;
    this.counts = new Float64Array(bounds.length + 1);
  }

  /** How many values there are. */
  get count(): number {
    return this.counts.reduce((sum, count) => sum + count, 0);
  }

  add(value: number): void {
    const { bounds, counts } = this;
    let index = 0;
    while (index < bounds.length && value > (bounds[index] ?? 0)) index++;
    counts[index] = (counts[index] ?? 0) + 1;
    this.sum += value;
  }
}
