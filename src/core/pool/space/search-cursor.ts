import type { Span } from '../../../base/collections/span.ts';

/** Guests may have the addresses that a region would give out next; see ../decide/choice/lost-choices.ts. */
export interface ChoiceDoubt {
  /** How much of the next choices to skip, from 0 to 1. */
  readonly share: number;
  /** The offset from which they are counted. The default is the stored cursor, so that two skips cannot add up to a whole round. */
  readonly after?: bigint;
  /** The skipped addresses that the cursor cannot pass. Undefined until they have been counted. */
  avoided?: readonly Span[] | undefined;
  /** When those stop being avoided, in milliseconds since 1970. A doubt without this time ends with the strategy's next allocation. */
  until?: number | undefined;
}

/** Where the search for the next free address of a network begins. */
export class SearchCursor {
  /** The offset that the strategy allocated last; undefined when there is none. */
  last: bigint | undefined;
  /** No event or snapshot stores it. */
  doubt: ChoiceDoubt | undefined;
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
    if (this.doubt?.until === undefined) this.doubt = undefined;
  }

  /** Resets the cursor if it lies outside the span, and clears the offset from {@link startAt}. */
  keepWithin({ first, last }: Span): void {
    if (this.last !== undefined && (this.last < first || this.last > last)) this.last = undefined;
    this.#start = undefined;
    if (this.doubt) this.doubt.avoided = undefined;
  }
}
