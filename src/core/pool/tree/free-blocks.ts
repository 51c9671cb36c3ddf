import { SortedIntervals } from '../../../base/collections/sorted-intervals.ts';
import type { Steps } from '../../../base/collections/steps.ts';
import { BITS } from '../../../base/net/address.ts';
import { type Cidr, lastAddress, sizeOf } from '../../../base/net/cidr.ts';
import { randomBelow } from '../space/strategy.ts';

export const CARVE_STRATEGIES = ['best', 'first', 'largest', 'sparse', 'random'] as const;
/**
 * The strategies for placing a new block in a container's free space:
 *
 * - `best`: from the smallest free block that has room, so that large ones stay whole
 * - `first`: at the lowest address
 * - `largest`: at the beginning of the free space around the largest free block
 * - `sparse`: in the largest free block, so that new blocks are spread out and have room to grow
 * - `random`: at the first free position at or after a random address
 */
export type CarveStrategy = (typeof CARVE_STRATEGIES)[number];

/**
 * The free space of a container as CIDRs, each as large as possible, like the free lists of a buddy allocator.
 *
 *     10.0.0.0/24, without .0/26 and .64/27     free   10.0.0.96/27  10.0.0.128/25
 *
 * Splitting or merging a block takes one step for each prefix length involved, and choosing a block takes one step for each prefix length
 * that has free blocks. The number of steps does not depend on the number of blocks.
 */
export class FreeBlocks {
  readonly #whole: Cidr;
  /** The first addresses of the free blocks, indexed by prefix length. */
  readonly #starts: (SortedIntervals<bigint> | undefined)[] = [];

  /** The first address that {@link learn} has not reached yet. No address from here on counts as free. */
  #unknown: bigint;

  constructor(whole: Cidr) {
    this.#whole = whole;
    this.#unknown = whole.base;
  }

  /** Builds a set whose members are the addresses of `blocks` inside `whole`. The blocks may overlap each other. */
  static of(whole: Cidr, blocks: readonly Cidr[]): FreeBlocks {
    const set = new FreeBlocks(whole);
    set.learn(whole);
    for (const block of blocks) {
      const part = block.prefixLength < whole.prefixLength ? whole : block;
      set.delete(part);
      set.add(part);
    }
    return set;
  }

  /** Copies the set in steps. The set must not change between two steps. */
  *copy(): Steps<FreeBlocks> {
    const copy = new FreeBlocks(this.#whole);
    copy.#unknown = this.#unknown;
    for (const [prefixLength, starts] of this.#starts.entries()) {
      for (const base of starts?.from(0n) ?? []) {
        copy.#listOf(prefixLength).set(base);
        yield 2;
      }
    }
    return copy;
  }

  get unknown(): bigint {
    return this.#unknown;
  }

  /**
   * Builds the set incrementally: marks the addresses up to `block` as free, and skips the block. Call it with each used block in address
   * order. Between calls, blocks may be added or deleted anywhere.
   *
   * @param block the next used block, or undefined if the rest is free
   */
  learn(block: Cidr | undefined): void {
    const end = block ? block.base : lastAddress(this.#whole) + 1n;
    for (let length = BITS[this.#whole.family]; this.#unknown < end;) {
      const base = this.#unknown;
      const fits = (prefixLength: number) =>
        base % this.#size(prefixLength) === 0n && base + this.#size(prefixLength) <= end;
      while (length > this.#whole.prefixLength && fits(length - 1)) length--;
      while (!fits(length)) length++;
      this.#unknown += this.#size(length);
      this.add(this.#block(base, length));
    }
    if (block) this.#skip(block);
  }

  /** Yields the free blocks in address order, beginning with the block that contains or follows `address`. */
  *from(address: bigint): Generator<Cidr, void, void> {
    for (let block = this.#at(address) ?? this.#next(address); block; block = this.#next(lastAddress(block) + 1n)) {
      yield block;
    }
  }

  /** Returns up to `limit` of the largest free blocks, the largest first. */
  largest(limit: number): Cidr[] {
    const found: Cidr[] = [];
    for (const [prefixLength, starts] of this.#starts.entries()) {
      if (!starts) continue;
      for (const base of starts.from(0n)) {
        if (found.length >= limit) return found;
        found.push(this.#block(base, prefixLength));
      }
    }
    return found;
  }

  /** How many free blocks there are, by prefix length. */
  counts(): number[] {
    return Array.from(this.#starts, (starts) => starts?.size ?? 0);
  }

  /** The free block that an address is in. */
  at(address: bigint): Cidr | undefined {
    return this.#at(address);
  }

  /** Whether all of a block is free. */
  has({ base, prefixLength }: Cidr): boolean {
    return this.#at(base, prefixLength) !== undefined;
  }

  /** Whether any part of a block is free. */
  hasAnyOf(block: Cidr): boolean {
    const first = this.#at(block.base) ?? this.#next(block.base);
    return first !== undefined && first.base <= lastAddress(block);
  }

  /** Runs a synchronous function with these blocks temporarily removed from the free space. */
  without<T>(blocks: readonly Cidr[], run: () => T): T {
    const removed = blocks.flatMap((block) => {
      const parts = this.within(block);
      for (const part of parts) this.delete(part);
      return parts;
    });
    try {
      return run();
    } finally {
      for (const part of removed) this.add(part);
    }
  }

  /** The free parts of a block, in order. */
  within(block: Cidr): Cidr[] {
    if (this.has(block)) return [block];
    const parts: Cidr[] = [];
    for (const part of this.from(block.base)) {
      if (part.base > lastAddress(block)) break;
      parts.push(part);
    }
    return parts;
  }

  /** Returns the block that a strategy chooses, or undefined if there is no room. @param random returns a uniform number in [0, 1) */
  choose(prefixLength: number, strategy: CarveStrategy, random: () => number): Cidr | undefined {
    const { base, prefixLength: shortest } = this.#whole;
    if (prefixLength < shortest) return undefined;
    if (strategy === 'first') return this.next(prefixLength, base);
    if (strategy === 'random') {
      const start = base + randomBelow(1n << BigInt(prefixLength - shortest), random) * this.#size(prefixLength);
      return this.next(prefixLength, start) ?? this.next(prefixLength, base);
    }
    const room = strategy === 'best' ? this.#smallest(prefixLength) : this.#largest(prefixLength);
    if (!room) return undefined;
    let first = room.base;
    if (strategy === 'largest') for (let at = this.#at(first - 1n); at; at = this.#at(first - 1n)) first = at.base;
    return this.#block(this.#align(first, prefixLength), prefixLength);
  }

  /** Returns the first free block with this prefix length that begins at or after an address. */
  next(prefixLength: number, address: bigint): Cidr | undefined {
    const start = this.#align(address, prefixLength);
    if (this.#at(start, prefixLength)) return this.#block(start, prefixLength);
    const found = this.#next(start, prefixLength);
    return found && this.#block(found.base, prefixLength);
  }

  /** Removes a block from the free space. The block may be only partly free. */
  delete(block: Cidr): void {
    const { base, prefixLength } = block;
    if (base < this.#unknown) this.#skip(block);
    const around = this.#at(base, prefixLength);
    if (!around) {
      for (let length = prefixLength + 1; length < this.#starts.length; length++) {
        this.#starts[length]?.take(base, lastAddress(block));
      }
      return;
    }
    this.#starts[around.prefixLength]?.delete(around.base);
    for (let length = prefixLength; length > around.prefixLength; length--) {
      const size = this.#size(length);
      this.#listOf(length).set((base - (base % size)) ^ size); // the other half of the next larger block
    }
  }

  /** Adds a block to the free space. No part of it may be free already. */
  add({ base, prefixLength }: Cidr): void {
    if (base >= this.#unknown) return;
    for (; prefixLength > this.#whole.prefixLength; prefixLength--) {
      const size = this.#size(prefixLength);
      const buddy = base ^ size;
      const starts = this.#starts[prefixLength];
      if (starts?.get(buddy) === undefined) break;
      starts.delete(buddy);
      if (buddy < base) base = buddy;
    }
    this.#listOf(prefixLength).set(base);
  }

  /** Advances `#unknown` past a used block. */
  #skip(block: Cidr): void {
    const end = lastAddress(block) + 1n;
    if (end > this.#unknown) this.#unknown = end;
  }

  /** Like {@link at}. @param longest the longest prefix length to consider */
  #at(address: bigint, longest = BITS[this.#whole.family]): Cidr | undefined {
    if (address < 0n) return undefined;
    for (let length = Math.min(longest, this.#starts.length - 1); length >= 0; length--) {
      const starts = this.#starts[length];
      if (!starts?.size) continue;
      const base = address - (address % this.#size(length));
      if (starts.get(base) !== undefined) return this.#block(base, length);
    }
    return undefined;
  }

  /** Returns the first free block that begins at or after an address. @param longest the longest prefix length to consider */
  #next(address: bigint, longest = BITS[this.#whole.family]): Cidr | undefined {
    let found: Cidr | undefined;
    for (let length = Math.min(longest, this.#starts.length - 1); length >= 0; length--) {
      const base = this.#starts[length]?.next(address);
      if (base !== undefined && (!found || base < found.base)) found = this.#block(base, length);
    }
    return found;
  }

  #smallest(longest: number): Cidr | undefined {
    for (let length = longest; length >= 0; length--) {
      const base = this.#starts[length]?.next(0n);
      if (base !== undefined) return this.#block(base, length);
    }
    return undefined;
  }

  #largest(longest: number): Cidr | undefined {
    const [largest] = this.largest(1);
    return largest && largest.prefixLength <= longest ? largest : undefined;
  }

  /** Rounds an address up to the next block boundary for this prefix length. */
  #align(address: bigint, prefixLength: number): bigint {
    const size = this.#size(prefixLength);
    return address + ((size - (address % size)) % size);
  }

  #size(prefixLength: number): bigint {
    return sizeOf(this.#block(0n, prefixLength));
  }

  #block(base: bigint, prefixLength: number): Cidr {
    return { family: this.#whole.family, base, prefixLength };
  }

  #listOf(prefixLength: number): SortedIntervals<bigint> {
    return (this.#starts[prefixLength] ??= new SortedIntervals({ offset: itself, last: itself }));
  }
}

function itself(base: bigint): bigint {
  return base;
}
