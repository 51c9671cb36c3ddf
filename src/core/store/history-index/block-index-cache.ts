import type { BlockIndex } from './block-index.ts';

/** The maximum total {@link BlockIndex.size} of the cached indexes. At eight bytes per number, this is 8 MiB. */
const MAX_ENTRIES = 1 << 20;

/** The cached data for one finished part of the history. */
interface KnownPart {
  readonly places: BlockIndex;
}

/**
 * An LRU cache of the block indexes of finished parts of the history. Without it, a search for a few networks would slow down as the number
 * of parts grows, which depends on the activity in all other networks.
 */
export class BlockIndexCache<T extends KnownPart> {
  readonly #parts = new Map<number, T>();
  #size = 0;

  /** @param number identifies the part of the history */
  get(number: number): T | undefined {
    const part = this.#parts.get(number);
    if (part) {
      this.#parts.delete(number);
      this.#parts.set(number, part);
    }
    return part;
  }

  add(number: number, part: T): void {
    this.remove(number);
    this.#parts.set(number, part);
    this.#size += part.places.size;
    for (const oldest of this.#parts.keys()) {
      if (this.#size <= MAX_ENTRIES || oldest === number) return;
      this.remove(oldest);
    }
  }

  remove(number: number): void {
    this.#size -= this.#parts.get(number)?.places.size ?? 0;
    this.#parts.delete(number);
  }
}
