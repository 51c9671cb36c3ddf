import type { Span } from '../../../base/collections/span.ts';

/** Where the search for the next free address of a network begins. */
export class SearchCursor {
  /** The offset that the strategy allocated last; undefined when there is none. */
  last: bigint | undefined;
  #start: bigint | undefined;

  /**
   * Makes the next search begin after this offset instead of after `last`. The value is local to this process: no event or snapshot
   * stores it, and the strategy's next allocation clears it.
   */
  startAt(offset: bigint): void {
    this.#start = offset;
  }

  /** The offset after which the next search begins, or undefined to begin at the first address. */
  get position(): bigint | undefined {
    return this.#start ?? this.last;
  }

  /** Moves to the last offset of an allocation that the strategy chose. */
  moveTo(offset: bigint): void {
    this.last = offset;
    this.#start = undefined;
  }

  /** Resets the cursor if it lies outside the span, and clears the offset from {@link startAt}. */
  keepWithin({ first, last }: Span): void {
    if (this.last !== undefined && (this.last < first || this.last > last)) this.last = undefined;
    this.#start = undefined;
  }
}
