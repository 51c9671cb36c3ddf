import { DenseOffsets } from './dense-offsets.ts';
import { SparseOffsets } from './sparse-offsets.ts';
import type { Offsets } from './offsets.ts';

/** Larger spaces are stored as runs: a bitset of 2^24 offsets takes 2.16 MB, and one for a /64 is impossible. */
const DENSE_SIZE = 1n << 24n;

/** An empty set for offsets `low` to `low + size - 1`. */
export function makeOffsets(low: bigint, size: bigint): Offsets {
  return size <= DENSE_SIZE ? new DenseOffsets(low, size) : new SparseOffsets(low, size);
}

/** Copies a set into a new space, and drops the members that lie outside that space. */
export function resizeOffsets(set: Offsets, low: bigint, size: bigint): Offsets {
  const resized = makeOffsets(low, size);
  if (set instanceof DenseOffsets && resized instanceof DenseOffsets && resized.addAligned(set)) return resized;
  const end = low + size;
  for (let first = set.next(low); first !== undefined && first < end;) {
    const gap = set.gap(first, end);
    resized.add(first, gap - 1n);
    first = set.next(gap);
  }
  return resized;
}
