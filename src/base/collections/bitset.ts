/**
 * A set of the offsets 0 to size - 1 with summary levels, so that finding the next member needs no scan.
 *
 *     level 2                  [ 1 ]                 one word: which words of level 1 are not zero
 *     level 1        [ 0100…1 ]     …               one bit for each word of level 0
 *     level 0   [ 0000 ] [ 0110 ] … [ 1000 ]        one bit for each offset
 *
 * With 32 bits per word, a /8 (2^24 offsets) has five levels and takes 2.16 MB. A search reads at most five words on the way up
 * and five on the way down, however full the set is. Compare Linux sbitmap (lib/sbitmap.c), which has one summary level.
 */
export class Bitset {
  readonly #levels: Uint32Array[] = [];
  readonly #size: number;
  #count = 0;

  /** Creates an empty set. @param size 1 to 2^32 */
  constructor(size: number) {
    this.#size = size;
    let bits = size;
    do {
      bits = Math.ceil(bits / 32);
      this.#levels.push(new Uint32Array(bits));
    } while (bits > 1);
  }

  copy(): Bitset {
    const copy = new Bitset(this.#size);
    for (const [level, words] of this.#levels.entries()) copy.#levels[level]?.set(words);
    copy.#count = this.#count;
    return copy;
  }

  /** How many offsets are in the set. */
  get count(): number {
    return this.#count;
  }

  /** How many offsets from `first` to `last` (inclusive) are in the set. */
  countWithin(first: number, last: number): number {
    const start = Math.max(first, 0);
    const end = Math.min(last, this.#size - 1);
    const [words] = this.#levels;
    let count = 0;
    if (!words || start > end) return count;

    for (let index = start >>> 5; index <= end >>> 5; index++) {
      const word = words[index] ?? 0;
      if (word !== 0) count += bitCount(word & wordMask(index, start, end));
    }
    return count;
  }

  /** Whether an offset is in the set; false out of bounds. */
  has(offset: number): boolean {
    return offset >= 0 && offset < this.#size && (this.#word(0, offset >>> 5) & (1 << (offset & 31))) !== 0;
  }

  /** Adds an offset; ignores one that is out of bounds. */
  add(offset: number): void {
    if (offset < 0 || offset >= this.#size || this.has(offset)) return;

    this.#count++;
    let index = offset;
    for (const words of this.#levels) {
      const before = words[index >>> 5] ?? 0;
      words[index >>> 5] = before | (1 << (index & 31));
      if (before !== 0) return; // the levels above are up to date
      index >>>= 5;
    }
  }

  /** Deletes an offset if it is in the set. */
  delete(offset: number): void {
    if (!this.has(offset)) return;

    this.#count--;
    let index = offset;
    for (const words of this.#levels) {
      const after = (words[index >>> 5] ?? 0) & ~(1 << (index & 31));
      words[index >>> 5] = after;
      if (after !== 0) return; // the word is still not empty
      index >>>= 5;
    }
  }

  /** Adds `first` to `last` (inclusive), a word at a time; ignores offsets that are out of bounds. */
  addRange(first: number, last: number): void {
    const start = Math.max(first, 0);
    const end = Math.min(last, this.#size - 1);
    if (start > end) return;
    for (let index = start >>> 5; index <= end >>> 5; index++) {
      this.#write(index, this.#word(0, index) | wordMask(index, start, end));
    }
  }

  /** Adds each member of another set plus `shift`, a multiple of 32; ignores offsets that are out of bounds. */
  addShifted(other: Bitset, shift: number): void {
    const start = Math.max(shift, 0);
    const end = Math.min(shift + other.#size, this.#size) - 1;
    if (start > end) return;
    for (let index = start >>> 5; index <= end >>> 5; index++) {
      this.#write(index, this.#word(0, index) | (other.#word(0, index - shift / 32) & wordMask(index, start, end)));
    }
  }

  /** Deletes `first` to `last` (inclusive), a word at a time. */
  deleteRange(first: number, last: number): void {
    const start = Math.max(first, 0);
    const end = Math.min(last, this.#size - 1);
    if (start > end) return;
    for (let index = start >>> 5; index <= end >>> 5; index++) {
      this.#write(index, this.#word(0, index) & ~wordMask(index, start, end));
    }
  }

  /** Returns the first member at or after `from`, or undefined if there is none. */
  next(from: number): number | undefined {
    if (from >= this.#size) return undefined;
    let index = Math.max(0, from);
    for (let level = 0; level < this.#levels.length; level++) {
      const word = this.#word(level, index >>> 5) & (-1 << (index & 31));
      if (word !== 0) return this.#descend(level, (index >>> 5) * 32 + lowestBit(word));
      index = (index >>> 5) + 1; // no member left in this word: continue with the next word, one level up
      if (index >= (this.#levels[level]?.length ?? 0)) return undefined;
    }
    return undefined;
  }

  /**
   * Returns the first offset at or after `from` that is not in the set, or the set's size if there is none. An out-of-bounds `from` is
   * returned unchanged. The search scans full words linearly, 32 offsets at a time, and gives up at `until`, which it then returns.
   */
  nextAbsent(from: number, until = this.#size): number {
    if (from < 0 || from >= this.#size) return from;

    const words = this.#levels[0] ?? new Uint32Array();
    let index = from >>> 5;
    let absent = ~this.#word(0, index) & (-1 << (from & 31));
    while (absent === 0) {
      const word = words[++index];
      if (word === undefined || index * 32 >= until) return Math.min(until, this.#size);
      absent = ~word;
    }

    return Math.min(until, index * 32 + lowestBit(absent)); // bits at or beyond the set's size are never set
  }

  /**
   * Returns the first offset at or after `from` that begins a run of `count` members (1 or more), or undefined if there is none. It
   * examines all runs in a word at once, so a fragmented set costs one step per word instead of one per run.
   */
  nextRun(from: number, count: number): number | undefined {
    let at = this.next(from);
    while (at !== undefined) {
      const first = this.#runIn(at, Math.min(count, 32));
      if (first === undefined) {
        at = this.next((at >>> 5) * 32 + 32);
      } else {
        const end = first + count;
        const absent = this.nextAbsent(first, end);
        if (absent === end) return first;
        at = this.next(absent);
      }
    }
    return undefined;
  }

  /** Returns the start of the first run of `count` members (at most 32) that begins at or after `from`, in the same word. */
  #runIn(from: number, count: number): number | undefined {
    const index = from >>> 5;
    let low = this.#word(0, index) & (-1 << (from & 31));
    let high = this.#word(0, index + 1);
    // Loop invariant: each bit still set in `low` is the start of a run of `length` members, which may continue into `high`.
    for (let length = 1; length < count && low !== 0;) {
      const more = Math.min(length, count - length);
      low &= (low >>> more) | (high << (32 - more));
      high &= high >>> more;
      length += more;
    }
    return low === 0 ? undefined : index * 32 + lowestBit(low);
  }

  #descend(level: number, index: number): number {
    let position = index;
    for (let below = level - 1; below >= 0; below--) position = position * 32 + lowestBit(this.#word(below, position));
    return position;
  }

  #word(level: number, index: number): number {
    return this.#levels[level]?.[index] ?? 0;
  }

  /** Replaces a word of level 0, and updates the levels above if it becomes empty or stops being empty. */
  #write(index: number, after: number): void {
    const [words] = this.#levels;
    const before = this.#word(0, index);
    if (!words || (before ^ after) === 0) return;

    words[index] = after;
    this.#count += bitCount(after) - bitCount(before);
    if (before === 0) this.#raise(index);
    else if (after === 0) this.#lower(index);
  }

  #raise(index: number): void {
    let position = index;
    for (let level = 1; level < this.#levels.length; level++) {
      const before = this.#word(level, position >>> 5);
      this.#setWord(level, position >>> 5, before | (1 << (position & 31)));
      if (before !== 0) return; // the levels above are up to date
      position >>>= 5;
    }
  }

  #lower(index: number): void {
    let position = index;
    for (let level = 1; level < this.#levels.length; level++) {
      const after = this.#word(level, position >>> 5) & ~(1 << (position & 31));
      this.#setWord(level, position >>> 5, after);
      if (after !== 0) return; // the word is still not empty
      position >>>= 5;
    }
  }

  #setWord(level: number, index: number, word: number): void {
    const words = this.#levels[level];
    if (words) words[index] = word;
  }
}

/** Position of the lowest set bit of a word that is not zero. */
function lowestBit(word: number): number {
  return 31 - Math.clz32(word & -word);
}

function bitCount(word: number): number {
  const pairs = word - ((word >>> 1) & 0x55555555);
  const nibbles = (pairs & 0x33333333) + ((pairs >>> 2) & 0x33333333);
  return Math.imul((nibbles + (nibbles >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24;
}

/** The bits of word `index` for the offsets `first` to `last`. */
function wordMask(index: number, first: number, last: number): number {
  const low = index === first >>> 5 ? -1 << (first & 31) : -1;
  const high = index === last >>> 5 ? -1 >>> (31 - (last & 31)) : -1;
  return low & high;
}
