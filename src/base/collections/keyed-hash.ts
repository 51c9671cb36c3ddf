/**
 * Hashes texts with a secret seed: HalfSipHash-1-3 (Aumasson, Bernstein), with two characters in each word. FNV and Murmur also
 * take a seed, but some texts collide under every seed.
 */
export class KeyedHash {
  readonly #low: number;
  readonly #high: number;
  /** The last key hashed, cached with its hash because a text is usually looked up just before it is added. */
  #key = '';
  #hash = 0;

  /** @param seed 0 to 2^53 - 1 */
  constructor(seed: number) {
    this.#low = seed | 0;
    this.#high = (seed / 2 ** 32) | 0;
  }

  /** Returns the key's hash, from 1 to 2^32 - 1. It is never 0, which marks an empty slot in a hash table. */
  of(key: string): number {
    if (this.#hash !== 0 && key === this.#key) return this.#hash;
    this.#key = key;
    this.#hash = this.#compute(key);
    return this.#hash;
  }

  #compute(key: string): number {
    let v0 = this.#low;
    let v1 = this.#high;
    let v2 = this.#low ^ 0x6c796765;
    let v3 = this.#high ^ 0x74656462;

    const { length } = key;
    const words = (length >>> 1) + 1; // the last word holds the length, and the last character if the length is odd
    for (let index = 0; index < words + 3; index++) {
      let word = 0;
      if (index < words - 1) word = key.charCodeAt(2 * index) | (key.charCodeAt(2 * index + 1) << 16);
      else if (index === words - 1) word = (length << 24) | (length & 1 ? key.charCodeAt(length - 1) : 0);
      else if (index === words) v2 ^= 0xff;

      v3 ^= word;
      v0 = (v0 + v1) | 0;
      v1 = ((v1 << 5) | (v1 >>> 27)) ^ v0;
      v0 = (v0 << 16) | (v0 >>> 16);
      v2 = (v2 + v3) | 0;
      v3 = ((v3 << 8) | (v3 >>> 24)) ^ v2;
      v0 = (v0 + v3) | 0;
      v3 = ((v3 << 7) | (v3 >>> 25)) ^ v0;
      v2 = (v2 + v1) | 0;
      v1 = ((v1 << 13) | (v1 >>> 19)) ^ v2;
      v2 = (v2 << 16) | (v2 >>> 16);
      v0 ^= word;
    }

    return (v1 ^ v3) >>> 0 || 1;
  }
}
