const BITS = 16;
/** The bit that distinguishes a lower-case letter from its capital, repeated in each of four bytes. */
const CASE = 0x20202020;
/** Masks the last two bytes of a four-byte gram. Pairs let the filter work after a user has typed only two or three characters. */
const PAIR = 0xffff;

/**
 * A filter that lets a text search skip a block of about 64 KiB that cannot contain the text. It records which sequences of two and of four
 * bytes (grams) occur in the block, ignoring case, and takes 8 KiB. See Faloutsos and Christodoulakis, "Signature Files", ACM TOIS 2(4),
 * 1984.
 */
export class GramFilter {
  readonly #words = new Int32Array(2 ** BITS / 32);
  /** How many bytes were added. Nothing is ever removed, so the filter excludes less as this grows. */
  added = 0;
  /** The pattern whose result is cached in `#mayContain` until the next `add`. A listing tests the same pattern for every record. */
  #tested: Uint8Array | undefined;
  #mayContain = true;

  add(bytes: Uint8Array, from = 0, until = bytes.length): void {
    const words = this.#words;
    for (let at = from, gram = 0; at < until; at++) {
      gram = (gram << 8) | (bytes[at] as number);
      const bit = bitOf(gram);
      const pair = bitOf(gram & PAIR);
      (words[bit >>> 5] as number) |= 1 << bit;
      (words[pair >>> 5] as number) |= 1 << pair;
    }
    this.added += until - from;
    this.#tested = undefined;
  }

  /**
   * Returns false only if no input of {@link add} contained this byte sequence; a single byte always gives true. The caller must never
   * modify `bytes`, because the result is cached by the array's identity.
   */
  mayContain(bytes: Uint8Array): boolean {
    if (bytes !== this.#tested) {
      this.#tested = bytes;
      this.#mayContain = this.#hasGrams(bytes);
    }
    return this.#mayContain;
  }

  #hasGrams(bytes: Uint8Array): boolean {
    for (let at = 0, gram = 0; at < bytes.length; at++) {
      gram = (gram << 8) | (bytes[at] as number);
      if ((at >= 1 && !this.#has(gram & PAIR)) || (at >= 3 && !this.#has(gram))) return false;
    }
    return true;
  }

  #has(gram: number): boolean {
    const bit = bitOf(gram);
    return ((this.#words[bit >>> 5] as number) & (1 << bit)) !== 0;
  }
}

/** Returns the filter's bit for a gram, ignoring case. It uses multiplicative hashing (Knuth, TAOCP volume 3, 6.4). */
function bitOf(gram: number): number {
  return Math.imul(gram | CASE, 0x9e3779b1) >>> (32 - BITS);
}
