import type { Assignable } from './assignable.ts';
import { resizeOffsets } from '../../../base/collections/make-offsets.ts';
import type { Offsets } from '../../../base/collections/offsets.ts';
import type { AllocationTable } from '../table/allocation-table.ts';
import type { Cooldown } from './cooldown.ts';
import { EarmarkTable } from './earmark-table.ts';
import { makeAddressSet, SubnetOffsets } from './subnet-offsets.ts';
import { clipSpans, joinSpans, type Span, spanAt, subtractSpans } from '../../../base/collections/span.ts';

/** A run of offsets that are not free, because they are allocated, cooling, or earmarked. */
interface Claim {
  readonly offset: bigint;
  readonly last: bigint;
}

/**
 * The free offsets: those that are assignable and neither allocated, nor cooling, nor earmarked. A decision earmarks the
 * offsets that it has chosen until its events are durable.
 */
export class FreeSpace {
  #assignable: Assignable;
  /** Undefined until the set is first read or changed. Until then, all assignable offsets are free. */
  #free: Offsets | undefined;
  /** The offsets of pending decisions. */
  #earmarks: EarmarkTable | undefined;
  #revision = 0;
  readonly #allocations: AllocationTable;
  readonly #released: () => Cooldown | undefined;

  /** @param released returns the network's released addresses, or undefined if none are tracked */
  constructor(assignable: Assignable, allocations: AllocationTable, released: () => Cooldown | undefined) {
    this.#allocations = allocations;
    this.#released = released;
    this.#assignable = assignable;
  }

  /** The free offsets. Read only. */
  get free(): Offsets {
    return (this.#free ??= this.#makeFree());
  }

  get assignable(): Assignable {
    return this.#assignable;
  }

  /** Changes whenever an offset is taken or freed, or the assignable offsets change, so that results can be cached. */
  get revision(): number {
    return this.#revision;
  }

  /** The lowest free offset. */
  get lowest(): bigint | undefined {
    return this.next(this.#assignable.space.first);
  }

  /** The first free offset at or after `from`. Unlike reading {@link free}, this does not build the set of an unused network. */
  next(from: bigint): bigint | undefined {
    return this.#free ? this.#free.next(from) : this.#assignable.nextAssignable(from);
  }

  /** Whether an offset is free. Like {@link next} and {@link countIn}, this does not build the set of an unused network. */
  has(offset: bigint): boolean {
    return this.next(offset) === offset;
  }

  /** How many offsets of a span are free, without those of pending decisions. */
  countIn(span: Span): bigint {
    let count = 0n;
    for (const { first, last } of clipSpans(this.#assignable.spans, span.first, span.last)) {
      for (let at = this.next(first); at !== undefined && at <= last;) {
        const end = this.#free?.gap(at, last + 1n) ?? last + 1n;
        count += this.#assignable.sizeOf({ first: at, last: end - 1n });
        at = this.next(end);
      }
    }
    return count;
  }

  /** How many offsets are free, including those of pending decisions. */
  get available(): bigint {
    if (!this.#free) return this.#assignable.size;
    let available = this.#free.count;
    if (!this.#earmarks) return available;
    for (const { offset, last } of this.#earmarks.sorted().values()) {
      // Count an earmarked offset as available only if it is neither allocated nor cooling.
      if (offset === last) {
        // Single addresses get a fast path, because an import earmarks tens of thousands of them.
        const claim = this.#allocations.spanAt(offset) ?? this.#released()?.at(offset);
        if (!claim && spanAt(this.#assignable.spans, offset)) available++;
        continue;
      }
      const claims = [...this.#claimsWithin(offset, last)].map((claim) => ({ first: claim.offset, last: claim.last }));
      const assignable = [...clipSpans(this.#assignable.spans, offset, last)];
      for (const span of subtractSpans(assignable, joinSpans(claims))) available += span.last - span.first + 1n;
    }
    return available;
  }

  /** Removes offsets from the free set, because they are now allocated, cooling, or earmarked. */
  take(claim: Claim): void {
    this.#revision++;
    this.free.delete(claim.offset, claim.last);
    this.#released()?.sticky.take(claim);
  }

  /** Frees offsets, except those that are still allocated, cooling, or earmarked. */
  release({ offset, last }: Claim): void {
    this.#revision++;
    for (const span of clipSpans(this.#assignable.spans, offset, last)) this.free.add(span.first, span.last);
    for (const claim of this.#claimsWithin(offset, last)) this.take(claim);
    for (const claim of this.#earmarksFrom(offset)) {
      if (claim.offset > last) break;
      this.take(claim);
    }
    this.#released()?.sticky.update({ offset, last });
  }

  /** Excludes offsets from the next decisions until {@link clearEarmark}. */
  earmark(offset: bigint, last: bigint): void {
    (this.#earmarks ??= new EarmarkTable()).add({ offset, last });
    this.take({ offset, last });
  }

  clearEarmark(offset: bigint): void {
    const earmark = this.#earmarks?.remove(offset);
    if (!earmark) return;
    // Usually the earmarked offsets have been allocated by now, in which case nothing becomes free.
    const claim = this.#allocations.spanAt(offset) ?? this.#released()?.at(offset);
    if (claim === undefined || claim.last < earmark.last) this.release(earmark);
  }

  /** Whether one of the offsets belongs to a pending decision. */
  isEarmarked(span: Span): boolean {
    return this.earmarkIn(span) !== undefined;
  }

  /** The first earmark that overlaps a span. */
  earmarkIn({ first, last }: Span): Claim | undefined {
    for (const earmark of this.#earmarksFrom(first)) return earmark.offset <= last ? earmark : undefined;
    return undefined;
  }

  /** Returns a new set of the offsets in a span that would be free under a different {@link Assignable}. */
  freeUnder({ spans, subnets }: Assignable, { first, last }: Span): Offsets {
    const free = makeAddressSet(subnets, { first, last });
    for (const open of clipSpans(spans, first, last)) free.add(open.first, open.last);
    for (const claim of [...this.#claimsWithin(first, last), ...this.#earmarksFrom(first)]) {
      for (const taken of clipSpans([{ first: claim.offset, last: claim.last }], first, last)) {
        free.delete(taken.first, taken.last);
      }
    }
    return free;
  }

  #earmarksFrom(offset: bigint): Iterable<Claim> {
    return this.#earmarks?.sorted().from(offset) ?? [];
  }

  /**
   * Replaces the assignable offsets, which may also resize the network.
   *
   * @param spans the spans that may have changed; defaults to the difference between the old and new offsets
   */
  setAssignable(assignable: Assignable, spans = differenceOf(this.#assignable.spans, assignable.spans)): void {
    const { first, last } = assignable.space;
    const before = this.#assignable;
    const isResized = first !== before.space.first || last !== before.space.last;
    this.#assignable = assignable;
    this.#revision++;

    if (assignable.subnets?.length !== before.subnets?.length) {
      // The subnet length has changed, so rebuild the free set. The network has no allocations or cool-downs now, but a decision that lost
      // a race with this change may still have an earmark.
      this.#free = undefined;
      for (const earmark of this.#earmarks?.sorted().values() ?? []) this.take(earmark);
      return;
    }

    if (isResized) {
      this.#free &&=
        this.#free instanceof SubnetOffsets
          ? this.#free.resized(assignable.space)
          : resizeOffsets(this.#free, first, last - first + 1n);
      this.#released()?.sticky.reset();
    }

    for (const span of spans) {
      for (const inside of clipSpans([span], first, last)) {
        this.free.delete(inside.first, inside.last);
        this.#released()?.sticky.take({ offset: inside.first, last: inside.last });
      }
      for (const open of clipSpans(assignable.spans, span.first, span.last)) {
        this.release({ offset: open.first, last: open.last });
      }
    }
  }

  *#claimsWithin(first: bigint, last: bigint): Generator<Claim> {
    for (const claims of [this.#allocations.spansFrom(first), this.#released()?.from(first) ?? []]) {
      for (const claim of claims) {
        if (claim.offset > last) break;
        yield claim;
      }
    }
  }

  #makeFree(): Offsets {
    const { space, spans, subnets } = this.#assignable;
    const free = makeAddressSet(subnets, space);
    for (const { first, last } of spans) free.add(first, last);
    return free;
  }
}

/** The offsets that are in only one of two lists of spans. */
function differenceOf(a: readonly Span[], b: readonly Span[]): readonly Span[] {
  return [...subtractSpans(a, b), ...subtractSpans(b, a)];
}
