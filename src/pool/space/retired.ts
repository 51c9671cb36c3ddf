import type { Allocation } from '../allocation/allocation.ts';
import type { Retired } from '../network/network-settings.ts';

/** The allocations of the network in the order of their addresses, from an offset on. */
type AllocationsFrom = (offset?: bigint) => Iterable<Allocation>;

/**
 * Tracks which retired addresses are in effect. A retirement is in effect as long as an allocation from before it remains. This class
 * remembers only the lowest such allocation, and continues the search from there when that allocation is released.
 */
export class RetiredAddresses {
  readonly #all: readonly Retired[];
  readonly #allocationsFrom: AllocationsFrom;
  /** Maps the time of each retirement to the offset of the lowest allocation that is at least as old. */
  readonly #lowest = new Map<number, bigint | undefined>();

  /** @param previous the object that this one replaces, whose results save a search */
  constructor(all: readonly Retired[], allocationsFrom: AllocationsFrom, previous?: RetiredAddresses) {
    this.#all = all;
    this.#allocationsFrom = allocationsFrom;
    for (const { at } of all) this.#lowest.set(at, this.#search(at, previous && previous.#lowest.get(at)));
  }

  get inEffect(): Retired[] {
    return this.#all.filter(({ at }) => this.#lowest.get(at) !== undefined);
  }

  /** Notes a new allocation, which may be old if it comes from a snapshot or an import. @returns whether {@link inEffect} has changed */
  noteAdded({ offset, allocated_at }: Allocation): boolean {
    let hasChanged = false;
    for (const [at, lowest] of this.#lowest) {
      if (allocated_at > at || (lowest !== undefined && lowest <= offset)) continue;
      this.#lowest.set(at, offset);
      hasChanged ||= lowest === undefined;
    }
    return hasChanged;
  }

  /** @returns whether {@link inEffect} has changed */
  noteRemoved({ offset }: Allocation): boolean {
    let hasChanged = false;
    for (const [at, lowest] of this.#lowest) {
      if (lowest !== offset) continue;
      const next = this.#search(at, offset);
      this.#lowest.set(at, next);
      hasChanged ||= next === undefined;
    }
    return hasChanged;
  }

  #search(at: number, from: bigint | undefined): bigint | undefined {
    for (const { offset, allocated_at } of this.#allocationsFrom(from)) if (allocated_at <= at) return offset;
    return undefined;
  }
}
