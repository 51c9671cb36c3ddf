import type { Family } from '../../../base/net/address.ts';
import { normalizeRanges, parseRange, type Range } from '../../../base/net/range.ts';

/** A range of addresses: its IP family, and its first and last address in hexadecimal digits. */
export type EncodedSpan = readonly [family: Family, first: string, last: string];

/** The maximum number of spans in an index. A longer list would take more space than the faster searches are worth. */
const MAX_SPANS = 1000;
/** The number of ranges to collect before merging them. */
const PENDING = 4 * MAX_SPANS;

/** Collects the ranges that events are about, merged where they overlap or touch. */
export class SpanCollector {
  #ranges: Range[] | undefined = [];

  add(first: string, last: string): void {
    const range = parseRange(`${first}-${last}`);
    if (!range) this.#ranges = undefined;
    if (!range || !this.#ranges) return;
    this.#ranges.push(range);
    if (this.#ranges.length >= PENDING) this.#join();
  }

  /** Returns the merged ranges, or undefined if there are too many or one was invalid. In that case any address may match. */
  list(): EncodedSpan[] | undefined {
    this.#join();
    return this.#ranges?.map(({ family, first, last }) => [family, first.toString(16), last.toString(16)]);
  }

  #join(): void {
    const joined = normalizeRanges(this.#ranges ?? []);
    if (joined.length > MAX_SPANS) this.#ranges = undefined;
    else if (this.#ranges) this.#ranges = joined;
  }
}

/** Whether one of the spans includes an address; true for text that is not an address. */
export function mayInclude(spans: readonly EncodedSpan[], ip: string): boolean {
  if (spans.length === 0) return false;
  const range = parseRange(ip);
  if (!range) return true;
  return spans.some(
    ([family, first, last]) =>
      family === range.family && BigInt(`0x${first}`) <= range.first && range.first <= BigInt(`0x${last}`),
  );
}
