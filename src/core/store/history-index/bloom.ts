import { nextSlice } from '../../../base/timing/time-slicer.ts';

/** A filter takes 2 MiB while it is being filled, and is folded down to the necessary size before it is written. */
const BITS = 1 << 24;
const MIN_BITS = 1 << 10;
const HASHES = 5;
const FNV = 0x01000193;
const SPACE = 0x20;

/**
 * A Bloom filter for strings, with at most about 3% false positives for up to two million strings. Its size is a power of two, so it can be
 * folded: halved by ORing one half onto the other.
 */
export class Bloom {
  readonly #bytes: Uint8Array;

  constructor(bytes: Uint8Array = new Uint8Array(BITS / 8)) {
    this.#bytes = bytes;
  }

  /** Parses the output of {@link text}. Returns undefined if the input does not have a valid size. */
  static parse(text: string): Bloom | undefined {
    const bytes = Buffer.from(text, 'base64');
    const bits = bytes.length * 8;
    const sound = bits >= MIN_BITS && bits <= BITS && (bits & (bits - 1)) === 0;
    return sound ? new Bloom(bytes) : undefined;
  }

  /** @param kind a namespace: the same text under two kinds counts as two entries */
  add(kind: string, text: string): void {
    const { first, step, mask } = this.#places(kind, text);
    for (let i = 0; i < HASHES; i++) {
      const bit = (first + Math.imul(i, step)) & mask;
      this.#bytes[bit >> 3] = (this.#bytes[bit >> 3] ?? 0) | (1 << (bit & 7));
    }
  }

  mayHold(kind: string, text: string): boolean {
    const { first, step, mask } = this.#places(kind, text);
    for (let i = 0; i < HASHES; i++) {
      const bit = (first + Math.imul(i, step)) & mask;
      if (((this.#bytes[bit >> 3] ?? 0) & (1 << (bit & 7))) === 0) return false;
    }
    return true;
  }

  /**
   * Returns the filter in base64. It is first folded repeatedly, until another fold would leave more than half of its bits set. Do not add
   * entries until the promise resolves.
   */
  async text(): Promise<string> {
    const { buffer, byteOffset } = this.#bytes;
    let words = new Uint32Array(buffer, byteOffset, this.#bytes.length / 4);
    while (words.length * 32 > MIN_BITS) {
      const half = words.length / 2;
      const folded = words.slice(0, half);
      let set = 0;
      for (let i = 0; i < half; i++) {
        const word = (folded[i] ?? 0) | (words[half + i] ?? 0);
        folded[i] = word;
        set += countBits(word);
      }
      if (set > half * 16) break;
      words = folded;
      await nextSlice(); // the first folding is slow enough to delay requests
    }
    return Buffer.from(words.buffer, words.byteOffset, words.byteLength).toString('base64');
  }

  /** Two hashes in one pass: FNV-1a with two seeds over the code units of both texts, with a space between them. */
  #places(kind: string, text: string) {
    let first = 0x811c9dc5 | 0;
    let step = 0x01234567;
    for (let i = 0; i <= kind.length; i++) {
      const unit = i < kind.length ? kind.charCodeAt(i) : SPACE;
      first = Math.imul(first ^ unit, FNV);
      step = Math.imul(step ^ unit, FNV);
    }
    for (let i = 0; i < text.length; i++) {
      const unit = text.charCodeAt(i);
      first = Math.imul(first ^ unit, FNV);
      step = Math.imul(step ^ unit, FNV);
    }
    return { first: mix(first), step: mix(step) | 1, mask: this.#bytes.length * 8 - 1 };
  }
}

/** The finalizer of MurmurHash3. */
function mix(hash: number): number {
  let h = hash;
  h = Math.imul(h ^ (h >>> 16), 0x85ebca6b);
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35);
  return h ^ (h >>> 16);
}

/** How many bits of 32 are set. */
function countBits(word: number): number {
  let n = word - ((word >>> 1) & 0x55555555);
  n = (n & 0x33333333) + ((n >>> 2) & 0x33333333);
  return Math.imul((n + (n >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24;
}
