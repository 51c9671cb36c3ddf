const CODES = 256;
/** The bit that distinguishes a lower-case ASCII letter from its capital. */
const CASE = 0x20;

/**
 * A case-insensitive (A to Z) search pattern for text that is stored as bytes. The encoding is the one in {@link ./bytes.ts}: a text with
 * characters beyond Latin-1 uses two bytes per character.
 *
 * The search (Boyer-Moore-Horspool) reads only about one byte per pattern length, so it is several times faster than reading every byte.
 */
export class BytePattern {
  /** The encoded pattern, in lower case. */
  readonly bytes: Uint8Array;
  /** The shift table: how far the pattern can advance, indexed by the input byte under its last position. */
  readonly #moves = new Int32Array(CODES);

  /** Whether the pattern uses two bytes per character. */
  readonly isWide: boolean;

  /**
   * @param text must not be empty
   * @param width 2 forces two bytes per character, to search inside texts that have characters beyond Latin-1
   */
  constructor(text: string, width: 1 | 2 = 1) {
    const codes = Array.from({ length: text.length }, (_, at) => text.charCodeAt(at));
    const isWide = (this.isWide = width === 2 || codes.some((code) => code >= CODES));
    this.bytes = Uint8Array.from((isWide ? codes.flatMap((code) => [code & 0xff, code >>> 8]) : codes).map(fold));
    const { length } = this.bytes;
    this.#moves.fill(length);
    for (let code = 0; code < CODES; code++) {
      const at = this.bytes.lastIndexOf(fold(code), length - 2);
      if (length > 1 && at >= 0) this.#moves[code] = length - 1 - at;
    }
  }

  /** Returns the index of the first match between `from` and `until`, or -1 if there is none. */
  indexIn(bytes: Uint8Array, from: number, until = bytes.length): number {
    const pattern = this.bytes;
    const moves = this.#moves;
    const last = pattern.length - 1;
    const end = pattern[last];
    for (let at = from + last; at < until;) {
      const code = bytes[at] as number;
      if (fold(code) === end && this.#isAt(bytes, at - last)) return at - last;
      at += moves[code] as number;
    }
    return -1;
  }

  #isAt(bytes: Uint8Array, start: number): boolean {
    const pattern = this.bytes;
    for (let at = 0; at < pattern.length; at++) if (fold(bytes[start + at] as number) !== pattern[at]) return false;
    return true;
  }
}

function fold(code: number): number {
  return code >= 0x41 && code <= 0x5a ? code | CASE : code;
}
