import { clipSpans, joinSpans, type Span, subtractSpans } from '../../../base/collections/span.ts';

/** A pool that is requested as a share of a network. */
interface Share {
  readonly name: string;
  readonly percent: number;
  /** The pool's current addresses, if it already exists. */
  readonly current: Span | undefined;
}

/** The addresses of a network that shares are taken from. */
interface SharedSpace {
  readonly hosts: Span;
  /** The addresses that count towards a share, without the gateway, exclusions, and the like. The spans are sorted and merged. */
  readonly assignable: readonly Span[];
  /** The addresses of the pools that are requested with an explicit range instead of a share. */
  readonly fixed: readonly Span[];
}

type SizedShare = Share & { readonly size: bigint };

interface Layout {
  /** The addresses of each share, by its name. */
  readonly placed: ReadonlyMap<string, Span>;
  /** The first share for which there is no room. */
  readonly unplaced?: SizedShare;
}

/** 100%, in hundredths of a percent. */
const WHOLE = 10_000n;

/** Places each share in the first gap that fits. A share whose size is unchanged stays where it is, unless the others need the room. */
export function placeShares(shares: readonly Share[], space: SharedSpace): Layout {
  const sized = withSizes(shares, space);
  const layout = place(sized, space);
  if (!layout.unplaced) return layout;
  return place(
    sized.map((share) => ({ ...share, current: undefined })),
    space,
  );
}

/**
 * Computes the number of addresses in each share. It rounds the running total instead of each share, so that no address is left over if the
 * shares add up to 100%. Some pools with a range may have been shares before, and were rounded then; the last share makes up for those
 * rounding errors too.
 */
function withSizes(shares: readonly Share[], { hosts, assignable, fixed }: SharedSpace): SizedShare[] {
  const total = countIn(assignable, hosts);
  const free = fixed.reduce((rest, span) => rest - countIn(assignable, span), total);
  let exact = 0n;
  let given = 0n;
  return shares.map((share, index) => {
    exact += total * BigInt(Math.round(share.percent * 100));
    const later = BigInt(shares.length - 1 - index);
    const difference = free * WHOLE - exact;
    const isRest = later === 0n && (difference < 0n ? -difference : difference) * 2n <= BigInt(fixed.length) * WHOLE;
    let end = isRest ? free : (exact + WHOLE / 2n) / WHOLE;
    if (end <= free && end > free - later) end = free - later; // each later share needs an address
    const size = end > given ? end - given : 1n;
    given += size;
    return { ...share, size };
  });
}

function place(shares: readonly SizedShare[], { hosts, assignable, fixed }: SharedSpace): Layout {
  const placed = new Map<string, Span>();
  const gaps = () => subtractSpans([hosts], joinSpans([...fixed, ...placed.values()]));
  for (const { name, size, current } of shares) {
    if (!current || countIn(assignable, current) !== size) continue;
    if (gaps().some(({ first, last }) => first <= current.first && current.last <= last)) placed.set(name, current);
  }
  for (const share of shares) {
    const { name, size } = share;
    if (placed.has(name)) continue;
    const gap = gaps().find((each) => countIn(assignable, each) >= size);
    if (!gap) return { placed, unplaced: share };
    placed.set(name, beginningOf(gap, size, assignable));
  }
  return { placed };
}

/** Returns the start of a gap up to its `size`th assignable address, or the whole gap if it has no more than that. */
function beginningOf(gap: Span, size: bigint, assignable: readonly Span[]): Span {
  if (countIn(assignable, gap) === size) return gap;
  let missing = size;
  for (const { first, last } of clipSpans(assignable, gap.first, gap.last)) {
    if (last - first + 1n >= missing) return { first: gap.first, last: first + missing - 1n };
    missing -= last - first + 1n;
  }
  return gap;
}

function countIn(spans: readonly Span[], { first, last }: Span): bigint {
  let count = 0n;
  for (const span of clipSpans(spans, first, last)) count += span.last - span.first + 1n;
  return count;
}
