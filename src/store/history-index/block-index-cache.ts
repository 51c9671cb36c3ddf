import type { BlockIndex } from './block-index.ts';

/** Numbers that are kept at most: 8 MiB. */
const MAX_ENTRIES = 1 << 20;

/** What is known about a part of the history that no longer changes. */
interface KnownPart {
  readonly places: BlockIndex;
}

/**
 * Keeps the places of parts, those that were needed last, so that the time of a search for few networks does not grow with the number
 * of parts, which is that of the changes in all others.
 */
export class BlockIndexCache<T extends KnownPart> {
  readonly #parts = new Map<number, T>();
  #size = 0;

  /** @param number of the part */
  get(number: number): T | undefined {
    const part = this.#parts.get(number);
    if (part) {
      this.#parts.delete(number);
      this.#parts.set(number, part);
    }
    return part;
  }

  add(number: number, part: T): void {
    this.#remove(number);
    this.#parts.set(number, part);
    this.#size += part.places.size;
    for (const oldest of this.#parts.keys()) {
      if (this.#size <= MAX_ENTRIES || oldest === number) return;
      this.#remove(oldest);
    }
  }

  #remove(number: number): void {
    this.#size -= this.#parts.get(number)?.places.size ?? 0;
    this.#parts.delete(number);
  }
}
