import type { Span } from '../../../base/collections/span.ts';
import type { Allocation } from '../allocation/allocation.ts';
import type { AllocationRecords } from './allocation-records.ts';
import type { RecordPredicate } from './record-cursor.ts';

/** Skipping this many records costs one unit of work, which is the time to inspect one record. */
const SKIPPED = 8;
/** The minimum units of work that are counted for a batch. Even a batch with one record may take a scan of 1,024 addresses to find. */
const BATCH = 32;
/** After this many units of work, the scan yields so that the caller can pause. */
const STEP = 1000;

/** Yields allocations in address order. Between them it yields numbers, the units of work done, at which the caller can pause. */
export type Scan = Generator<Allocation | number, void, void>;

/** The records of a network in the order of their addresses. */
interface Table {
  /** Changes whenever the table changes, after which any record may have been freed. */
  readonly version: number;
  batch(offset: bigint): readonly number[];
}

/**
 * Yields the allocations in a span that match a predicate. Each allocation is tested at most once. The table may change between two steps;
 * the scan then continues with the first allocation that begins after the previous one.
 */
export function* scan(
  table: Table,
  records: AllocationRecords,
  { first, last }: Span,
  predicate: RecordPredicate,
): Scan {
  const { cursor } = records;
  let work = 0;
  for (let next = first, isFirst = true; next <= last; isFirst = false) {
    const { version } = table;
    let batch = table.batch(next);
    if (batch.length === 0) break;
    if (!isFirst && records.offset(batch[0] as number) < next) {
      next = records.last(batch[0] as number) + 1n; // a longer allocation has replaced the previous one
      continue;
    }
    batch = until(last, batch, records);
    if (batch.length === 0) break;

    let at = 0;
    while (table.version === version) {
      const found = cursor.find(batch, at, predicate);
      work += cursor.work;
      const record = batch[found < 0 ? batch.length - 1 : found] as number;
      next = records.last(record) + 1n;
      if (found < 0) break;
      at = found + 1;
      yield records.read(record);
    }

    work += Math.max(BATCH, Math.ceil(batch.length / SKIPPED));
    if (work < STEP) continue;
    yield work;
    work = 0;
  }

  if (work > 0) yield work;
}

/** Returns the records of a batch that begin at or before the offset `last`. */
function until(last: bigint, batch: readonly number[], records: AllocationRecords): readonly number[] {
  let low = 0;
  let high = batch.length;
  // Start the binary search at the end, because a long span usually includes the whole batch.
  for (let middle = high - 1; low < high; middle = (low + high) >>> 1) {
    if (records.offset(batch[middle] as number) <= last) low = middle + 1;
    else high = middle;
  }
  return low === batch.length ? batch : batch.slice(0, low);
}
