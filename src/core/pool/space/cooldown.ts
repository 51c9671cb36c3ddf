import FlatQueue from 'flatqueue';
import { ownerKey } from '../allocation/allocation.ts';
import { around, type CoolingSpan, isWithin, type OffsetRange } from './cooling-span.ts';
import { filterQueue } from '../../../base/collections/filter-queue.ts';
import type { Owner } from '../events/events.ts';
import { FreeList } from '../../../base/collections/free-list.ts';
import type { Offsets } from '../../../base/collections/offsets.ts';
import { ownBounds } from '../../../base/collections/own-bounds.ts';
import { SortedIntervals } from '../../../base/collections/sorted-intervals.ts';
import type { Span } from '../../../base/collections/span.ts';
import { HashIndex } from '../../../base/collections/hash-index.ts';
import { StickySpace } from './sticky-space.ts';

/** How many extra stale entries are tolerated before a queue is compacted. */
const SPARE = 1024;
/**
 * The maximum number of sticky spans in a network, which take about 10 MB in a snapshot. Without a limit, a workload that gives every VM a
 * new ID would add a span for each VM.
 */
export const MAX_STICKY = 65_536;

/**
 * Tracks the released addresses that are cooling down, or that are sticky for their previous owner.
 *
 *     released        cooling_until            sticky_until
 *        |--- cooling ------|--- free, sticky -------|--- removed
 *
 * This class reads no clock; the caller passes the time to {@link expire}.
 */
export class Cooldown {
  readonly #cooling = new SortedIntervals<CoolingSpan>(ownBounds());
  readonly #returnable = new FreeList<CoolingSpan>();
  readonly #byOwner: HashIndex;
  #coolingEnds = new FlatQueue<CoolingSpan>();
  #stickyEnds = new FlatQueue<CoolingSpan>();
  /** Tracks the addresses that are sticky for their previous owners. */
  readonly sticky: StickySpace;
  #addresses = 0n;

  /**
   * @param seed the seed for hashing owners
   * @param free returns the network's current free offsets
   */
  constructor(seed: number, free: () => Offsets) {
    this.sticky = new StickySpace(free);
    const isOf = (cooling: CoolingSpan | undefined, key: string) => cooling !== undefined && ownerKey(cooling) === key;
    this.#byOwner = new HashIndex((number, key) => isOf(this.#returnable.get(number), key), seed);
  }

  get isEmpty(): boolean {
    return this.#cooling.size === 0 && this.#byOwner.size === 0;
  }

  /** How many addresses are cooling. */
  get cooling(): bigint {
    return this.#addresses;
  }

  /** Before this time, {@link expire} has nothing to do; milliseconds since 1970. */
  get nextEnd(): number {
    return Math.min(this.#coolingEnds.peekValue() ?? Infinity, this.#stickyEnds.peekValue() ?? Infinity);
  }

  /** The cooling span that includes an offset. */
  at(offset: bigint): CoolingSpan | undefined {
    return this.#cooling.get(offset);
  }

  /** Iterates in order over the cooling spans that end at or after an offset. */
  from(offset: bigint): Iterable<CoolingSpan> {
    return this.#cooling.from(offset);
  }

  /** Returns the released span that would be given back to this owner, if there is one. */
  of(owner: Owner): CoolingSpan | undefined {
    const key = this.#byOwner.size === 0 ? undefined : ownerKey(owner);
    const number = key === undefined ? undefined : this.#byOwner.get(key);
    return number === undefined ? undefined : this.#returnable.get(number);
  }

  /** Returns all released spans that would be given back to their previous owners. */
  returnable(): CoolingSpan[] {
    const returnable: CoolingSpan[] = [];
    for (const cooling of this.#returnable.values()) {
      // If another owner got the address before its cool-down ended, report the span as no longer cooling.
      const isEnded = cooling.cooling_until > 0 && !this.#isCooling(cooling);
      returnable.push(isEnded ? { ...cooling, cooling_until: 0 } : cooling);
    }
    return returnable;
  }

  /** Returns the cooling spans that are not returned to their owner automatically, usually because it has had another address since. */
  coolingOnly(): CoolingSpan[] {
    return this.#cooling.values().filter((cooling) => this.of(cooling) !== cooling);
  }

  add(cooling: CoolingSpan): void {
    const { cooling_until, sticky_until } = cooling;
    this.cool(cooling);
    const key = ownerKey(cooling);
    if (key === undefined) return;
    this.#forget(cooling);
    this.#byOwner.add(key, this.#returnable.add(cooling));
    if (sticky_until > 0) this.sticky.add(cooling);
    if (sticky_until > cooling_until) this.#stickyEnds.push(cooling, sticky_until);
    this.#limit();
    this.#compact();
  }

  /** Starts a cool-down without making the span sticky. Its owner gets it back only by requesting it. */
  cool(cooling: CoolingSpan): void {
    const { offset, last, cooling_until } = cooling;
    if (cooling_until === 0) return;
    this.#endCooling(cooling); // two nodes may report the same address: the later report counts
    this.#cooling.set(cooling);
    this.#addresses += last - offset + 1n;
    this.#coolingEnds.push(cooling, cooling_until);
  }

  /** Forgets all cooling and sticky addresses whose span does not lie entirely within `span`. */
  keepWithin(span: Span): void {
    for (const cooling of this.#cooling.values()) if (!isWithin(cooling, span)) this.#stopCooling(cooling);
    for (const cooling of this.#returnable.values()) if (!isWithin(cooling, span)) this.#forget(cooling);
  }

  /** Stops the matching spans from returning to their previous owners. They continue to cool down. */
  forgetWhere(matches: (span: Span) => boolean): void {
    for (const cooling of this.#returnable.values()) {
      if (matches({ first: cooling.offset, last: cooling.last })) this.#forget(cooling);
    }
  }

  /**
   * Ends the cool-down of newly allocated addresses, and forgets the previous address of their owner. The rest of a partly allocated
   * range continues to cool down.
   */
  allocated(allocation: Owner & OffsetRange): void {
    this.#forget(allocation);
    this.#endCooling(allocation);
  }

  /** Ends the cool-downs and sticky periods that are due, and returns the spans that stopped cooling. @param now milliseconds since 1970 */
  expire(now: number): CoolingSpan[] {
    const freed: CoolingSpan[] = [];
    for (const cooling of takeUntil(this.#coolingEnds, now)) {
      if (this.#isCooling(cooling)) {
        this.#stopCooling(cooling);
        freed.push(cooling);
      }
      if (cooling.sticky_until <= now) this.#drop(cooling);
    }
    for (const cooling of takeUntil(this.#stickyEnds, now)) this.#drop(cooling);
    return freed;
  }

  /** Returns the span whose cool-down ends first, among those that may be allocated. */
  oldest(isAllocatable: (cooling: CoolingSpan) => boolean): CoolingSpan | undefined {
    // The spans that are earmarked or not assignable. There are few, and they are put back into the heap below.
    const skipped: CoolingSpan[] = [];
    let oldest: CoolingSpan | undefined;
    for (let cooling = this.#coolingEnds.peek(); cooling; cooling = this.#coolingEnds.peek()) {
      if (this.#isCooling(cooling) && isAllocatable(cooling)) {
        oldest = cooling;
        break;
      }
      this.#coolingEnds.pop();
      if (this.#isCooling(cooling)) skipped.push(cooling);
    }
    for (const cooling of skipped) this.#coolingEnds.push(cooling, cooling.cooling_until);
    return oldest;
  }

  /** Ends cooling within a span; the rest of a range continues to cool. */
  #endCooling(place: OffsetRange): void {
    if (this.#cooling.size === 0) return;
    const rest: CoolingSpan[] = [];
    for (const cooling of this.#cooling.from(place.offset)) {
      if (cooling.offset > place.last) break;
      this.#stopCooling(cooling);
      rest.push(...around(cooling, place));
      if (this.of(cooling) !== cooling) continue;
      const { cooling_until, sticky_until } = cooling;
      if (sticky_until === 0) this.#forget(cooling);
      else if (sticky_until <= cooling_until) this.#stickyEnds.push(cooling, sticky_until);
    }
    for (const cooling of rest) this.cool(cooling);
    if (rest.length > 0) this.#compact();
  }

  #stopCooling(cooling: CoolingSpan): void {
    this.#cooling.delete(cooling);
    this.#addresses -= cooling.last - cooling.offset + 1n;
  }

  #forget(owner: Owner): void {
    const key = this.#byOwner.size === 0 ? undefined : ownerKey(owner);
    const number = key === undefined ? undefined : this.#byOwner.get(key);
    if (key === undefined || number === undefined) return;
    const cooling = this.#returnable.get(number);
    this.#byOwner.delete(key, number);
    this.#returnable.delete(number);
    if (cooling) this.sticky.delete(cooling);
  }

  /**
   * Enforces {@link MAX_STICKY} by dropping the sticky spans that end first. Spans that are still cooling are kept; the size of the network
   * limits their number.
   */
  #limit(): void {
    while (this.sticky.size > MAX_STICKY) {
      const oldest = this.#stickyEnds.peek();
      if (!oldest || this.#isCooling(oldest)) return;
      this.#stickyEnds.pop();
      this.#drop(oldest);
    }
  }

  #isCooling(cooling: CoolingSpan): boolean {
    return this.#cooling.get(cooling.offset) === cooling;
  }

  #drop(cooling: CoolingSpan): void {
    if (this.of(cooling) === cooling) this.#forget(cooling);
  }

  /** Removes stale queue entries when there are too many. Each release and each allocation may leave some. */
  #compact(): void {
    if (this.#coolingEnds.length > 2 * this.#cooling.size + SPARE) {
      this.#coolingEnds = filterQueue(this.#coolingEnds, (cooling) => this.#isCooling(cooling));
    }
    if (this.#stickyEnds.length > 2 * this.#byOwner.size + SPARE) {
      this.#stickyEnds = filterQueue(this.#stickyEnds, (cooling) => this.of(cooling) === cooling);
    }
  }
}

/** Removes the spans whose time has come, the earliest first. */
function takeUntil(ends: FlatQueue<CoolingSpan>, now: number): CoolingSpan[] {
  const taken: CoolingSpan[] = [];
  while ((ends.peekValue() ?? Infinity) <= now) taken.push(ends.pop() as CoolingSpan);
  if (taken.length > 0) ends.shrink(); // otherwise the queue keeps references to them
  return taken;
}
