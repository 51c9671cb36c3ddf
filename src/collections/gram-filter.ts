const BITS = 16;
/** The bit by which letters differ from their capitals, in each of four bytes. */
const CASE = 0x20202020;

/**
 * Records which sequences of four bytes (4-grams) occur in about 64 KiB, whatever their case, so that a search can skip bytes that
 * cannot contain its text. It takes 8 KiB. See Faloutsos and Christodoulakis, "Signature Files", ACM TOIS 2(4), 1984.
 */
export class GramFilter {
  readonly #words = new Int32Array(2 ** BITS / 32);
  /** How many bytes were added. Nothing is ever removed, so the filter excludes less as this grows. */
  added = 0;

  add(bytes: Uint8Array, from = 0, until = bytes.length): void {
    const words = this.#words;
    for (let at = from, gram = 0; at < until; at++) {
      gram = (gram << 8) | (bytes[at] as number);
      const bit = bitOf(gram);
      (words[bit >>> 5] as number) |= 1 << bit;
    }
    this.added += until - from;
  }

  /** False only if no call of {@link add} had these bytes in it. Always true for fewer than four. */
  mayContain(bytes: Uint8Array): boolean {
    for (let at = 0, gram = 0; at < bytes.length; at++) {
      gram = (gram << 8) | (bytes[at] as number);
      const bit = bitOf(gram);
      if (at >= 3 && ((this.#words[bit >>> 5] as number) & (1 << bit)) === 0) return false;
    }
    return true;
  }
}

/** Multiplicative hashing (Knuth, TAOCP volume 3, 6.4). */
function bitOf(gram: number): number {
  return Math.imul(gram | CASE, 0x9e3779b1) >>> (32 - BITS);
}
