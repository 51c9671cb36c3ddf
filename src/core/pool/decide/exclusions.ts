import { type ListChange, withinLimit } from '../../../base/collections/list-change.ts';
import { subtractSpans } from '../../../base/collections/span.ts';
import { invalid } from '../../../base/errors.ts';
import { MAX_RANGES } from '../../../base/net/list-limits.ts';
import { formatRange, normalizeRanges, parseRange, type Range } from '../../../base/net/range.ts';

/** Parses stored ranges, and returns them sorted and merged. */
export function parseStoredRanges(texts: readonly string[]): Range[] {
  return normalizeRanges(texts.flatMap((text) => parseRange(text) ?? []));
}

/** Returns the addresses of `ranges` that are not in `without`. */
export function subtractRanges(ranges: readonly Range[], without: readonly Range[]): Range[] {
  return normalizeRanges(ranges).flatMap((range) => {
    const alike = normalizeRanges(without.filter(({ family }) => family === range.family));
    return subtractSpans([range], alike).map(({ first, last }) => ({ family: range.family, first, last }));
  });
}

/**
 * Returns a network's exclusions after a change. If the change both adds and removes an address, the smaller range decides, so that one
 * request can exclude a range with a gap, or shrink a range.
 *
 * @throws PoolError `invalid_request`
 */
export function changeExclusions(before: readonly Range[], { add = [], remove = [] }: ListChange<Range>): Range[] {
  // In a command, "10.1.0.5-" removes an exclusion, but its author may have meant a range that begins there.
  const absent = remove.find((range) => ![...before, ...add].some((other) => overlap(range, other)));
  if (absent) {
    const text = `${formatRange(absent)} is not excluded, so nothing was changed. To exclude a range, write FIRST-LAST`;
    throw invalid('excluded_changes', text);
  }

  const steps = [...remove.map((range) => ({ range, adds: false })), ...add.map((range) => ({ range, adds: true }))];
  const sizeOf = ({ first, last }: Range) => last - first;
  steps.sort((a, b) => Number(sizeOf(b.range) - sizeOf(a.range)));

  let excluded = [...before];
  for (const { range, adds } of steps) {
    excluded = adds
      ? [...excluded, range]
      : excluded.flatMap((each) => (overlap(each, range) ? subtractRanges([each], [range]) : each));
  }
  // A merge of networks can leave more ranges than a request may list.
  return withinLimit(normalizeRanges(excluded), Math.max(MAX_RANGES, before.length), 'excluded');
}

function overlap(a: Range, b: Range): boolean {
  return a.family === b.family && a.first <= b.last && b.first <= a.last;
}
