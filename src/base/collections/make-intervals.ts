import { PagedIntervals } from './paged-intervals.ts';
import { SortedIntervals } from './sorted-intervals.ts';
import type { Bounds, Intervals } from './intervals.ts';

/** Larger spaces use a sorted table, because a paged table takes 4 bytes for every offset of each page that holds a value. */
const DENSE_SIZE = 1n << 24n;

/** An empty table for the offsets `low` to `low + size - 1`. Values are numbers from 1 to 2^32 - 1. */
export function makeIntervals(low: bigint, size: bigint, bounds: Bounds<number>): Intervals<number> {
  return size <= DENSE_SIZE ? new PagedIntervals(low, size, bounds) : new SortedIntervals(bounds);
}

/** Moves a table's values into a table for a new space, which must contain them all. The old table must not be used afterwards. */
export function resizeIntervals(
  table: Intervals<number>,
  low: bigint,
  size: bigint,
  bounds: Bounds<number>,
): Intervals<number> {
  const resized = makeIntervals(low, size, bounds);
  if (table instanceof SortedIntervals && resized instanceof SortedIntervals) return table;
  if (table instanceof PagedIntervals && resized instanceof PagedIntervals && resized.takePages(table)) return resized;
  for (const value of table.from(low)) resized.set(value);
  return resized;
}
