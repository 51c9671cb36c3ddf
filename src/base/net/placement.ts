import { lastAddress, type Cidr, sizeOf } from './cidr.ts';
import { parseRange, type Range } from './range.ts';

/** A filter that selects the entries of a list by their addresses. */
export interface AddressFilter {
  /** Selects only entries that lie entirely inside this range. */
  readonly within?: Range | undefined;
  /** Selects only entries that contain this whole range. */
  readonly containing?: Range | undefined;
}

/** Whether an entry that covers `range` passes the filter. */
export function isPlaced(range: Range, { within, containing }: AddressFilter): boolean {
  return (!within || includes(within, range)) && (!containing || includes(range, containing));
}

/** Like {@link isPlaced}, for an entry with any number of addresses, ranges, or CIDRs as text. The entry passes if any of them does. */
export function isAnyPlaced(texts: readonly string[], placement: AddressFilter): boolean {
  if (!placement.within && !placement.containing) return true;
  return texts.map(parseRange).some((range) => range && isPlaced(range, placement));
}

/**
 * Returns the range in which a CIDR must begin to pass the filter, so that a listing can skip all other addresses.
 *
 * @param whole the CIDR that contains all entries
 * @param prefixLength the prefix length that all entries share; omit it if their lengths differ
 * @returns undefined if no entry can pass
 */
export function startsIn(
  whole: Cidr,
  { within, containing }: AddressFilter,
  prefixLength = whole.prefixLength,
): Pick<Range, 'first' | 'last'> | undefined {
  let { first, last } = cidrRangeOf(whole);
  if ([within, containing].some((range) => range && range.family !== whole.family)) return undefined;
  if (within) {
    first = greater(first, within.first);
    last = less(last, within.last);
  }
  if (containing) {
    const around = containing.first - (containing.first % sizeOf({ ...whole, prefixLength }));
    first = greater(first, around);
    last = less(last, containing.first);
  }
  return first <= last ? { first, last } : undefined;
}

/** Counts the blocks of `prefixLength` in `whole`, within the range of start addresses that {@link startsIn} gives for the filter. */
export function countBlocks(whole: Cidr, prefixLength: number, placement: AddressFilter = {}): bigint {
  const starts = whole.prefixLength <= prefixLength ? startsIn(whole, placement, prefixLength) : undefined;
  return starts ? (starts.last - starts.first) / sizeOf({ ...whole, prefixLength }) + 1n : 0n;
}

const greater = (a: bigint, b: bigint) => (a > b ? a : b);
const less = (a: bigint, b: bigint) => (a < b ? a : b);

export function cidrRangeOf(cidr: Cidr): Range {
  return { family: cidr.family, first: cidr.base, last: lastAddress(cidr) };
}

function includes(outer: Range, inner: Range): boolean {
  return outer.family === inner.family && outer.first <= inner.first && inner.last <= outer.last;
}
