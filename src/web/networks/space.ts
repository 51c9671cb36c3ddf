import type { ListedNetwork } from '../../client/client.ts';
import { parseRange } from '../../base/net/range.ts';

/** The occupied share of a container, and the start and end of each occupied part. All values are percentages of the container. */
export interface OccupiedSpace {
  readonly share: number;
  readonly parts: readonly { readonly from: number; readonly to: number }[];
}

/** Gaps below this percentage of the container are too small to see, and are merged into their neighbors. */
const INVISIBLE = 0.3;

/** Computes the space that the given CIDRs or ranges occupy in a container. They must not overlap. */
export function spaceOf(container: string, ranges: readonly string[]): OccupiedSpace {
  const taken = ranges.flatMap((text) => parseRange(text) ?? []).sort((a, b) => Number(a.first - b.first));
  return spaceIn(container, () => taken);
}

/** Computes the occupied space of a container from its free ranges. Returns undefined if the response does not include them. */
export function takenIn({ cidr, free_ranges }: ListedNetwork): OccupiedSpace | undefined {
  const free = free_ranges?.flatMap((text) => parseRange(text) ?? []);
  return (
    free &&
    spaceIn(cidr, (whole) =>
      [...free, { first: whole.last + 1n }]
        .map(({ first }, index) => ({ first: (free[index - 1]?.last ?? whole.first - 1n) + 1n, last: first - 1n }))
        .filter(({ first, last }) => first <= last),
    )
  );
}

interface Span {
  readonly first: bigint;
  readonly last: bigint;
}

/** @param takenOf returns the occupied spans in ascending order */
function spaceIn(container: string, takenOf: (whole: Span) => readonly Span[]): OccupiedSpace {
  const whole = parseRange(container);
  if (!whole) return { share: 0, parts: [] };
  const shareOf = (count: bigint) => (Number(count) / Number(whole.last - whole.first + 1n)) * 100;
  const parts: { from: number; to: number }[] = [];
  let used = 0n;
  for (const { first, last } of takenOf(whole)) {
    used += last - first + 1n;
    const from = shareOf(first - whole.first);
    const to = shareOf(last + 1n - whole.first);
    const before = parts.at(-1);
    if (before && from - before.to < INVISIBLE) before.to = to;
    else parts.push({ from, to });
  }
  return { share: shareOf(used), parts };
}
