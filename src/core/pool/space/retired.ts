import type { Allocation } from '../allocation/allocation.ts';
import type { Retired } from '../network/network-settings.ts';

/** Iterates over the network's allocations in address order, starting at an offset. */
type AllocationsFrom = (offset?: bigint) => Iterable<Allocation>;

/**
 * Tracks which retired addresses (see {@link Retired}) are still in effect. An address stays retired as long as any allocation from before
 * its retirement remains. This class remembers only the lowest such allocation, and searches on from there when that allocation is
 * released.
 */
export class RetiredAddresses {
  readonly #all: readonly Retired[];
  readonly #allocationsFrom: AllocationsFrom;
  /** Maps the time of each retirement to the lowest offset that was allocated at or before that time. */
  readonly #lowest = new Map<number, bigint | undefined>();

  /** @param previous the object that this one replaces; the search resumes at the offsets that it found */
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
