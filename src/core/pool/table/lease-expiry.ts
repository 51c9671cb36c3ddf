import FlatQueue from 'flatqueue';
import { filterQueue } from '../../../base/collections/filter-queue.ts';
import type { Allocation } from '../allocation/allocation.ts';

/** How many extra stale entries are tolerated before the queue is compacted. */
const SPARE = 1024;

/** A priority queue of lease expiries. Each entry identifies its allocation by the first offset. */
export class LeaseExpiry {
  #expiries = new FlatQueue<number | bigint>();
  readonly #expiryAt: (offset: bigint) => number | undefined;
  readonly #at: (offset: bigint) => Allocation | undefined;
  #count = 0;
  /** The number of duplicate entries that the last compaction left in the queue. They arise when an offset gets the same expiry twice. */
  #duplicates = 0;

  /**
   * @param expiryAt returns the expiry of the allocation that begins at an offset, or undefined if there is no allocation or no lease
   * @param at the allocation at an offset
   */
  constructor(expiryAt: (offset: bigint) => number | undefined, at: (offset: bigint) => Allocation | undefined) {
    this.#expiryAt = expiryAt;
    this.#at = at;
  }

  /** How many allocations have a lease. */
  get count(): number {
    return this.#count;
  }

  /** Updates the queue after the allocation at an offset was added, changed, or removed. `before` and `now` are its old and new expiry. */
  change(offset: bigint, before: number | undefined, now: number | undefined): void {
    if (before === now) return;
    if (before !== undefined) this.#count--;
    if (now !== undefined) {
      this.#count++;
      this.#expiries.push(compact(offset), now);
    }
    this.#compact();
  }

  /** The next expiry; milliseconds since 1970. */
  get next(): number | undefined {
    for (;;) {
      const offset = this.#expiries.peek();
      const at = this.#expiries.peekValue();
      if (offset === undefined || at === undefined || this.#isCurrent(offset, at)) return at;
      this.#expiries.pop();
    }
  }

  /** Whether a lease has expired and is not released yet. */
  hasExpired(now: number): boolean {
    return (this.next ?? Infinity) <= now;
  }

  /** Returns up to `limit` allocations that have expired but are not released yet, the earliest expiry first. */
  expired(now: number, limit: number): Allocation[] {
    const expired = new Map<number | bigint, Allocation>();
    while (expired.size < limit && this.hasExpired(now)) {
      const offset = this.#expiries.pop() ?? 0;
      // An offset that got the same expiry twice has two entries.
      const allocation = expired.has(offset) ? undefined : this.#at(BigInt(offset));
      if (allocation) expired.set(offset, allocation);
    }
    // Put the entries back, because they must stay in the queue until their release is durable.
    for (const [offset, { attributes }] of expired) this.#expiries.push(offset, attributes.expires_at ?? 0);
    return [...expired.values()];
  }

  /** Counts the leases that expire by the time `until`, and stops counting at `most`. */
  countUntil(until: number, most: number): number {
    return this.#count === 0 ? 0 : this.#findUntil(until, most).size;
  }

  /** Returns the sorted first offsets of the allocations that expire by the time `until`, or undefined if there are more than `most`. */
  offsetsUntil(until: number, most: number): bigint[] | undefined {
    const found = this.#findUntil(until, most + 1);
    return found.size > most ? undefined : [...found].sort((a, b) => (a < b ? -1 : 1)).map(BigInt);
  }

  #findUntil(until: number, most: number): Set<number | bigint> {
    const { ids, values, length } = this.#expiries;
    const found = new Set<number | bigint>();
    // In a heap, no child is earlier than its parent, so the subtree of a later entry can be skipped.
    const open = [0];
    for (let index = open.pop(); index !== undefined && found.size < most; index = open.pop()) {
      const offset = ids[index];
      const at = values[index];
      if (index >= length || offset === undefined || at === undefined || at > until) continue;
      if (this.#isCurrent(offset, at)) found.add(offset);
      open.push(2 * index + 2, 2 * index + 1);
    }
    return found;
  }

  #isCurrent(offset: number | bigint, at: number): boolean {
    return this.#expiryAt(BigInt(offset)) === at;
  }

  /** Removes stale entries when there are too many. Each renewal and each release leaves one. */
  #compact(): void {
    const { ids, length } = this.#expiries;
    if (ids.length > 2 * length + SPARE) this.#expiries.shrink(); // after many leases have ended
    if (length <= 2 * (this.#count + this.#duplicates) + SPARE) return;
    this.#expiries = filterQueue(this.#expiries, (offset, at) => this.#isCurrent(offset, at));
    this.#duplicates = Math.max(0, this.#expiries.length - this.#count);
  }
}

/** Converts a small offset to a number, which is stored inline, whereas a bigint takes 24 bytes. */
function compact(offset: bigint): number | bigint {
  return offset >= -0x4000_0000n && offset < 0x4000_0000n ? Number(offset) : offset;
}
