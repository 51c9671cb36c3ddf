const BITS = 16;
/** The bit by which letters differ from their capitals, in each of four bytes. */
const CASE = 0x20202020;
/** The last two bytes of four. Pairs are for the first characters that somebody types. */
const PAIR = 0xffff;

/**
 * Records which sequences of two and of four bytes (grams) occur in about 64 KiB, whatever their case, so that a search can skip bytes that
 * cannot contain its text. It takes 8 KiB. See Faloutsos and Christodoulakis, "Signature Files", ACM TOIS 2(4), 1984.
 */
export class GramFilter {
  readonly #words = new Int32Array(2 ** BITS / 32);
  /** How many bytes were added. Nothing is ever removed, so the filter excludes less as this grows. */
  added = 0;
  /** The bytes of the previous test, until something is added: a list repeats it for each record. */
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

  /** False only if no call of {@link add} had these bytes in it. Always true for a single one. They must never change. */
  mayContain(bytes: Uint8Array): boolean {
    if (bytes !== this.#tested) [this.#tested, this.#mayContain] = [bytes, this.#hasGrams(bytes)];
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

/** Multiplicative hashing (Knuth, TAOCP volume 3, 6.4). */
function bitOf(gram: number): number {
  return Math.imul(gram | CASE, 0x9e3779b1) >>> (32 - BITS);
}
