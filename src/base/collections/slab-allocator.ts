import type { BytePattern } from './byte-pattern.ts';
import { GramFilter } from './gram-filter.ts';

const UNIT = 8;
/** A block has 2^13 units, or 64 KiB, which is so small that allocating another block never delays a request. */
const BLOCK_BITS = 13;
const BLOCK_UNITS = 1 << BLOCK_BITS;
/** A slot of up to this many units has exactly the size needed. Larger slots are rounded up to one of eight sizes per power of two. */
const EXACT = 16;
/** A search yields after skipping this many blocks, which takes about as long as reading one block. */
const SKIPPED = 256;

/**
 * Allocates slots of 8 bytes or more, for many millions of records. All slots of a block have the same size. Freed slots are reused
 * first, and an empty block is returned to the system unless no other block of its slot size has room.
 *
 *     blocks   1: [ 48 | 48 | 48 | … ]   2: [ 56 | 56 | … ]   3: [ 48 | … | free ]      64 KiB each
 *
 * A slot is identified by a number that is never 0: 2^13 times the number of its block, plus its position in units of 8 bytes. V8
 * stores numbers below 2^31 inline, which is enough for 16 GiB.
 */
export class SlabAllocator {
  readonly #blocks: (Block | undefined)[] = [undefined];
  /** Numbers of deleted blocks. */
  readonly #unused: number[] = [];
  /** The blocks that have free slots, indexed by their slot size in units. */
  readonly #available: (Block[] | undefined)[] = [];

  /** Size of all blocks in bytes, including free slots. */
  get size(): number {
    return this.#blocks.reduce((size, block) => size + (block?.bytes.length ?? 0), 0);
  }

  /** Copies bytes to a new slot and fills the rest of it with zeros. @returns the slot */
  put(source: Uint8Array, length: number): number {
    const units = slotUnits(Math.ceil(length / UNIT));
    const available = (this.#available[units] ??= []);
    const block = available.at(-1) ?? this.#makeBlock(units, available);
    const place = block.take();
    if (block.isFull) available.pop();
    const { bytes } = block;
    const start = place * UNIT;
    const end = start + units * UNIT;
    for (let at = 0; at < length; at++) bytes[start + at] = source[at] ?? 0;
    for (let at = start + length; at < end; at++) bytes[at] = 0;
    block.filter?.add(bytes, start, end);
    block.skippedBy = undefined;
    return block.number * BLOCK_UNITS + place;
  }

  /** Returns the bytes of the whole block that contains a slot. The slot begins at the index that {@link byteAt} returns. */
  bytesOf(slot: number): Uint8Array<ArrayBuffer> {
    return this.#block(slot).bytes;
  }

  /** Reads the first eight bytes of a slot as a double. */
  doubleOf(slot: number): number {
    return this.#block(slot).doubles[slot % BLOCK_UNITS] ?? 0;
  }

  setDouble(slot: number, value: number): void {
    this.#block(slot).doubles[slot % BLOCK_UNITS] = value;
  }

  /** Returns the index just past the end of a slot, in the bytes of its block. */
  endOf(slot: number): number {
    return byteAt(slot) + this.#block(slot).units * UNIT;
  }

  /** Frees a slot that is in use. */
  free(slot: number): void {
    const block = this.#block(slot);
    const available = (this.#available[block.units] ??= []);
    if (block.isFull) block.index = available.push(block) - 1;
    block.release(slot % BLOCK_UNITS);
    // Keep an empty block if no other block of this slot size has room, because the next allocation will probably need it.
    if (block.used > 0 || available.length === 1) return;
    const moved = available.pop();
    if (moved && moved !== block) {
      available[block.index] = moved;
      moved.index = block.index;
    }
    this.#blocks[block.number] = undefined;
    this.#unused.push(block.number);
  }

  /** Whether there is a block for a slot, so that its bytes can be read. */
  has(slot: number): boolean {
    return this.#blocks[Math.floor(slot / BLOCK_UNITS)] !== undefined;
  }

  /**
   * Yields the slots that contain the pattern after their first eight bytes, and possibly false positives. Each step reads at most one
   * block.
   */
  *containing(pattern: BytePattern): Generator<number[], void, void> {
    for (let number = 1; number < this.#blocks.length; number++) {
      const block = this.#blocks[number];
      if (block && (block.filter?.mayContain(pattern.bytes) ?? true)) yield slotsWith(pattern, block);
      else if (number % SKIPPED === 0) yield [];
    }
  }

  /**
   * Returns the used slots of one block, and the `from` of the next block, which is Infinity if there is none.
   *
   * @param from 0 for the first block
   */
  blockAt(from: number): { readonly slots: readonly number[]; readonly end: number } {
    const number = from / BLOCK_UNITS;
    const slots = this.#blocks[number]?.usedPlaces().map((place) => from + place) ?? [];
    return { slots, end: number + 1 < this.#blocks.length ? from + BLOCK_UNITS : Infinity };
  }

  /** Sets flag bits on the slot's block. The bits stay set until the block is deleted, and the caller defines their meaning. */
  mark(slot: number, bits: number): void {
    this.#block(slot).marks |= bits;
  }

  /** Counts the used slots of the blocks that have one of these bits. */
  countMarked(bits: number): number {
    return this.#blocks.reduce((count, block) => count + (block && block.marks & bits ? block.used : 0), 0);
  }

  marksOf(slot: number): number {
    return this.#block(slot).marks;
  }

  /** Whether the slot's block may contain the pattern. Returns undefined if {@link index} must first build the block's filter. */
  mayContain(slot: number, pattern: BytePattern): boolean | undefined {
    const block = this.#block(slot);
    return block.isIndexed ? block.filter?.mayContain(pattern.bytes) : undefined;
  }

  /** Builds the search filter for the slot's block, which takes about 0.3 ms. */
  index(slot: number): void {
    this.#block(slot).refreshFilter();
  }

  /** Marks the slot's block as skipped by `search`, until a record is added to the block or another search marks it. */
  skip(slot: number, search: object): void {
    this.#block(slot).skippedBy = search;
  }

  /**
   * Advances through `slots` from index `from`, past the slots whose blocks were marked with {@link skip} for this search. Returns the
   * index of the first other slot, or `slots.length` if there is none.
   */
  firstFor(search: object, slots: readonly number[], from: number): number {
    const blocks = this.#blocks;
    let at = from;
    while (at < slots.length && blocks[(slots[at] as number) >>> BLOCK_BITS]?.skippedBy === search) at++;
    return at;
  }

  #block(slot: number): Block {
    return this.#blocks[slot >>> BLOCK_BITS] as Block;
  }

  #makeBlock(units: number, available: Block[]): Block {
    const number = this.#unused.pop() ?? this.#blocks.length;
    const block = new Block(number, units);
    this.#blocks[number] = block;
    block.index = available.push(block) - 1;
    return block;
  }
}

/** Where a slot begins in the bytes of its block. */
export function byteAt(slot: number): number {
  return (slot % BLOCK_UNITS) * UNIT;
}

function slotsWith(pattern: BytePattern, block: Block): number[] {
  const { bytes, number, units } = block;
  block.refreshFilter();
  const places: number[] = [];
  const size = units * UNIT;
  for (let at = pattern.indexIn(bytes, 0); at >= 0;) {
    const index = Math.floor(at / size);
    places.push(index * units);
    at = pattern.indexIn(bytes, (index + 1) * size);
  }
  if (places.length === 0) return places;
  const free = block.freePlaces(); // freed slots keep most of their bytes, so they can still match
  return places.filter((place) => !free.has(place)).map((place) => number * BLOCK_UNITS + place);
}

/** A block holds slots of one size, or a single larger slot. Free slots form a linked list: each stores the position of the next. */
class Block {
  readonly number: number;
  readonly units: number;
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly doubles: Float64Array;
  /** Slots in use. */
  used = 0;
  /** This block's index in the list of blocks with free slots. */
  index = 0;
  /** The search filter. The first search builds it, so that it costs nothing if the block is never searched. */
  filter: GramFilter | undefined;
  marks = 0;
  skippedBy: object | undefined;
  readonly #slots: number;
  readonly #mostAdded: number;
  /** The number of slots that have ever been used; they are the first ones. */
  #touched = 0;
  #firstFree = -1;

  constructor(number: number, units: number) {
    this.number = number;
    this.units = units;
    this.bytes = new Uint8Array(Math.max(BLOCK_UNITS, units) * UNIT);
    this.#mostAdded = 2 * this.bytes.length;
    this.doubles = new Float64Array(this.bytes.buffer);
    this.#slots = Math.max(1, Math.floor(BLOCK_UNITS / units));
  }

  get isFull(): boolean {
    return this.used === this.#slots;
  }

  /** Whether the block has a usable filter. A filter is stale once a whole block's worth of records was added after it was built. */
  get isIndexed(): boolean {
    return this.filter !== undefined && this.filter.added < this.#mostAdded;
  }

  refreshFilter(): void {
    if (this.isIndexed) return;
    this.filter = new GramFilter();
    this.filter.add(this.bytes);
  }

  take(): number {
    this.used++;
    const place = this.#firstFree;
    if (place < 0) return this.#touched++ * this.units;
    // Convert to an integer: a double here would make V8 store slot numbers as doubles, and recompile all code that reads them.
    this.#firstFree = (this.doubles[place] as number) | 0;
    return place;
  }

  /** Returns the positions of the slots that were used earlier and are free now. */
  freePlaces(): ReadonlySet<number> {
    const places = new Set<number>();
    for (let place = this.#firstFree; place >= 0; place = (this.doubles[place] as number) | 0) places.add(place);
    return places;
  }

  usedPlaces(): number[] {
    const free = this.freePlaces();
    const places: number[] = [];
    for (let place = 0; place < this.#touched * this.units; place += this.units) {
      if (!free.has(place)) places.push(place);
    }
    return places;
  }

  release(place: number): void {
    this.used--;
    this.doubles[place] = this.#firstFree;
    this.#firstFree = place;
  }
}

/** Rounds a number of units up to the next slot size, which adds at most an eighth. */
function slotUnits(units: number): number {
  if (units <= EXACT) return units;
  const step = 2 ** (28 - Math.clz32(units - 1));
  return Math.ceil(units / step) * step;
}
