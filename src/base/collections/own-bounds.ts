import type { Bounds, Interval } from './intervals.ts';

const OWN: Bounds<Interval> = { offset: ({ offset }) => offset, last: ({ last }) => last };

/** Returns the `Bounds` for values that carry their own `offset` and `last`. */
export function ownBounds<V extends Interval>(): Bounds<V> {
  return OWN;
}
