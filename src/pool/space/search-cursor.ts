import type { Span } from '../../collections/span.ts';

/** Where the search for the next free address of a network begins. */
export class SearchCursor {
  /** The offset that the strategy allocated last; undefined when there is none. */
  last: bigint | undefined;
  #start: bigint | undefined;

  /**
   * The next search begins behind this offset instead of the last one. It belongs to this process and not to the state: no
   * event or snapshot has it, and the next allocation replaces it.
   */
  startAt(offset: bigint): void {
    this.#start = offset;
  }

  /** The offset behind which the next search begins; undefined: at the first address. */
  get position(): bigint | undefined {
    return this.#start ?? this.last;
  }

  /** Moves to the last offset of an allocation that the strategy chose. */
  moveTo(offset: bigint): void {
    this.last = offset;
    this.#start = undefined;
  }

  /** Drops what the network no longer contains. */
  keepWithin({ first, last }: Span): void {
    if (this.last !== undefined && (this.last < first || this.last > last)) this.last = undefined;
    this.#start = undefined;
  }
}
