import { lastAddress, type Cidr, sizeOf } from './cidr.ts';
import { parseRange, type Range } from './range.ts';

/** Which entries a list has, by the addresses of each. */
export interface Placement {
  /** Only those with no address outside. */
  readonly within?: Range | undefined;
  /** Only those with all of these addresses. */
  readonly containing?: Range | undefined;
}

/** Whether a list has the entry with these addresses. */
export function isPlaced(range: Range, { within, containing }: Placement): boolean {
  return (!within || includes(within, range)) && (!containing || includes(range, containing));
}

/** As {@link isPlaced}, for an entry with any number of addresses, ranges, or CIDRs as text. One of them is enough. */
export function isAnyPlaced(texts: readonly string[], placement: Placement): boolean {
  if (!placement.within && !placement.containing) return true;
  return texts.map(parseRange).some((range) => range && isPlaced(range, placement));
}

/**
 * The addresses at which the entries of a list can begin, so that nobody has to look at all others.
 *
 * @param whole what all entries lie in
 * @param prefixLength of all entries; undefined: they have different ones
 * @returns undefined if there are none
 */
export function startsIn(
  whole: Cidr,
  { within, containing }: Placement,
  prefixLength = whole.prefixLength,
): Pick<Range, 'first' | 'last'> | undefined {
  let { first, last } = rangeOf(whole);
  if ([within, containing].some((range) => range && range.family !== whole.family)) return undefined;
  if (within) [first, last] = [greater(first, within.first), less(last, within.last)];
  if (containing) {
    const around = containing.first - (containing.first % sizeOf({ ...whole, prefixLength }));
    [first, last] = [greater(first, around), less(last, containing.first)];
  }
  return first <= last ? { first, last } : undefined;
}

/** How many whole blocks of a length begin in a CIDR, between the starts that a placement allows. */
export function countBlocks(whole: Cidr, prefixLength: number, placement: Placement = {}): bigint {
  const starts = whole.prefixLength <= prefixLength ? startsIn(whole, placement, prefixLength) : undefined;
  return starts ? (starts.last - starts.first) / sizeOf({ ...whole, prefixLength }) + 1n : 0n;
}

const greater = (a: bigint, b: bigint) => (a > b ? a : b);
const less = (a: bigint, b: bigint) => (a < b ? a : b);

export function rangeOf(cidr: Cidr): Range {
  return { family: cidr.family, first: cidr.base, last: lastAddress(cidr) };
}

function includes(outer: Range, inner: Range): boolean {
  return outer.family === inner.family && outer.first <= inner.first && inner.last <= outer.last;
}
