/*
 * The ranges of a network are the addresses that ippool chooses from. The rest of the subnet belongs to a router's DHCP server or to
 * static hosts, and ippool only records what guests have there.
 *
 * Before 0.4.0, if a guest had an address outside the ranges, setup replaced the ranges with `existing-N` pools on either side of them.
 * These pools also count as outside the ranges, but any request may still ask for them, or for their addresses, explicitly.
 *
 *     subnet   |.........................................|
 *     pools    [ existing-1 ]               [ existing-2 ]
 *     ranges                 [-- --range --]
 */
import { subtractSpans } from '../../../base/collections/span.ts';
import { formatRange, normalizeRanges, parseRange } from '../../../base/net/range.ts';
import type { PoolSettings } from './pool-settings.ts';

interface Settings {
  readonly ranges?: readonly string[] | undefined;
  readonly pools?: readonly Pick<PoolSettings, 'name' | 'range'>[] | undefined;
}

export function isExistingPool({ name }: Pick<PoolSettings, 'name'>): boolean {
  return /^existing-\d+$/.test(name);
}

/** Returns the ranges from which ippool chooses addresses. An empty list means the whole network. */
export function rangesOf({ cidr, ranges = [], pools = [] }: Settings & { readonly cidr: string }): readonly string[] {
  const existing = pools.filter(isExistingPool).map(({ range }) => range);
  const rest = existing.length > 0 ? rangesWithout(ranges.length > 0 ? ranges : [cidr], existing) : [];
  return rest.length > 0 ? rest : ranges;
}

/** Subtracts `removed` from `ranges`. All must be of the same address family. */
function rangesWithout(ranges: readonly string[], removed: readonly string[]): string[] {
  const parse = (texts: readonly string[]) => normalizeRanges(texts.flatMap((text) => parseRange(text) ?? []));
  const gaps = parse(removed);
  return parse(ranges).flatMap((range) =>
    subtractSpans([range], gaps).map((part) => formatRange({ ...range, ...part })),
  );
}
