import { bisect } from '../../base/collections/bisect.ts';
import { isObject } from '../../base/input/json.ts';
import { BITS, parseAddress } from '../../base/net/address.ts';
import { parseRange, type Range } from '../../base/net/range.ts';
import type { ImportBatch } from '../requests/batches.ts';
import type { RowList } from '../rows/row-list.ts';

/** The union of overlapping ranges, with the rows that lie in it. */
interface Span extends Omit<Range, 'last'> {
  last: bigint;
  readonly rows: number[];
  readonly batches: Set<ImportBatch>;
}

/** Finds the ranges and prefixes that overlap a row of another batch. Each group has all rows that overlap. */
export function overlappingRows(allocations: RowList, batches: readonly ImportBatch[]): number[][] {
  const ranges = batches.flatMap((batch) =>
    batch.allocations.flatMap((index) => requestedRangeOf(allocations.at(index)) ?? []),
  );
  const spans = merge(ranges);
  if (spans.length === 0) return [];
  for (const batch of batches) {
    for (const index of batch.allocations) {
      const row = allocations.at(index);
      const start =
        requestedRangeOf(row) ?? (isObject(row) && typeof row.ip === 'string' ? parseRange(row.ip) : undefined);
      const span = start && spanAt(spans, start);
      span?.rows.push(index);
      span?.batches.add(batch);
    }
  }
  return spans.filter((span) => span.batches.size > 1).map(({ rows }) => rows);
}

/** Returns the range that a row asks for, or undefined if the row has at most one address or is invalid. */
export function requestedRangeOf(row: unknown): Range | undefined {
  if (!isObject(row)) return undefined;
  const { ip, end_ip, prefix, count, prefix_length } = row;
  if (typeof prefix === 'string') return parseRange(prefix);
  if (typeof ip !== 'string') return undefined;
  if (typeof end_ip === 'string') return parseRange(`${ip}-${end_ip}`);
  const size = Number.isSafeInteger(count) ? BigInt(count as number) : undefined;
  const address = size !== undefined && size > 1n ? parseAddress(ip) : undefined;
  if (address && size) return { family: address.family, first: address.value, last: address.value + size - 1n };
  // Only IPv6 has delegated prefixes.
  const isPrefix = typeof prefix_length === 'number' && prefix_length < BITS[6] && ip.includes(':');
  return isPrefix ? parseRange(`${ip}/${prefix_length}`) : undefined;
}

function merge(ranges: readonly Range[]): Span[] {
  const spans: Span[] = [];
  for (const range of ranges.toSorted(compareStarts)) {
    const span = spans.at(-1);
    if (span?.family !== range.family || span.last < range.first) {
      spans.push({ ...range, rows: [], batches: new Set() });
    } else if (span.last < range.last) {
      span.last = range.last;
    }
  }
  return spans;
}

/** Returns the span in which a range starts. The spans must be sorted. */
function spanAt(spans: readonly Span[], range: Range): Span | undefined {
  const span = spans[bisect(spans, (each) => compareStarts(each, range) > 0) - 1];
  return span?.family === range.family && range.first <= span.last ? span : undefined;
}

function compareStarts(a: Range, b: Range): number {
  return a.family - b.family || Number(a.first - b.first);
}
