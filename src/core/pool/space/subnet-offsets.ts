import { makeOffsets, resizeOffsets } from '../../../base/collections/make-offsets.ts';
import type { Offsets } from '../../../base/collections/offsets.ts';
import type { Span } from '../../../base/collections/span.ts';
import type { Subnets } from '../../../base/net/subnets.ts';

/** Creates an empty set for the allocatable addresses of a span. @param subnets undefined for an ordinary network */
export function makeAddressSet(subnets: Subnets | undefined, span: Span): Offsets {
  return subnets
    ? new SubnetOffsets(subnets, subnets.around(span))
    : makeOffsets(span.first, span.last - span.first + 1n);
}

/**
 * A set of offsets for a network with per-VM subnets. Only the VM's address of each subnet can be a member, so the set stores one entry for
 * each subnet. A run of members covers whole subnets.
 */
export class SubnetOffsets implements Offsets {
  readonly #subnets: Subnets;
  readonly #space: Span;
  /** The offset of the VM with index 0. */
  readonly #firstVm: bigint;
  /** The members, stored as subnet indexes. Like offsets, the indexes count from the origin, and so survive a resize. */
  readonly #indexes: Offsets;

  constructor(subnets: Subnets, space: Span, indexes?: Offsets) {
    this.#subnets = subnets;
    this.#space = space;
    this.#firstVm = subnets.vmAt(0n);
    this.#indexes = indexes ?? makeOffsets(this.#indexAt(space.first), subnets.countIn(space));
  }

  get count(): bigint {
    return this.#indexes.count;
  }

  copy(): SubnetOffsets {
    return new SubnetOffsets(this.#subnets, this.#space, this.#indexes.copy());
  }

  /** Returns a copy of this set for another space, without the members that lie outside that space. */
  resized(space: Span): SubnetOffsets {
    const indexes = resizeOffsets(this.#indexes, this.#indexAt(space.first), this.#subnets.countIn(space));
    return new SubnetOffsets(this.#subnets, space, indexes);
  }

  has(offset: bigint): boolean {
    return offset === this.#subnets.vmAt(offset) && this.#indexes.has(this.#indexFrom(offset));
  }

  /** Returns the fraction of the subnets between these offsets that are in the set. */
  share(first: bigint, last: bigint): number {
    return this.#indexes.share(this.#indexAt(first), this.#indexAt(last));
  }

  add(first: bigint, last: bigint): void {
    const from = this.#indexFrom(first);
    const end = this.#indexFrom(last + 1n);
    if (from < end) this.#indexes.add(from, end - 1n);
  }

  delete(first: bigint, last: bigint): void {
    const from = this.#indexFrom(first);
    const end = this.#indexFrom(last + 1n);
    if (from < end) this.#indexes.delete(from, end - 1n);
  }

  next(from: bigint): bigint | undefined {
    const index = this.#indexes.next(this.#indexFrom(from));
    return index === undefined ? undefined : this.#firstVm + index * this.#subnets.size;
  }

  /** Finds only runs of one offset, because the addresses of two VMs are never adjacent. */
  nextRun(from: bigint, count: bigint): bigint | undefined {
    return count === 1n ? this.next(from) : undefined;
  }

  /** Returns the first offset at or after `from` whose subnet is not in the set. */
  gap(from: bigint, until = this.#space.last + 1n): bigint {
    const index = this.#indexes.gap(this.#indexAt(from), this.#indexAt(until - 1n) + 1n);
    const start = this.#subnets.startAt(this.#firstVm + index * this.#subnets.size);
    if (start <= from) return from;
    return start < until ? start : until;
  }

  /** The index of the subnet that includes an offset. */
  #indexAt(offset: bigint): bigint {
    return (this.#subnets.vmAt(offset) - this.#firstVm) / this.#subnets.size;
  }

  /** Returns the subnet index of the first VM address at or after an offset. */
  #indexFrom(offset: bigint): bigint {
    return (this.#subnets.nextVm(offset) - this.#firstVm) / this.#subnets.size;
  }
}
