import type { Attributes } from '../events/events.ts';

/**
 * The quantities that quotas count: addresses and delegated prefixes. A prefix is not counted as addresses, because a single /64 would
 * exceed any quota.
 */
export class Amount {
  addresses = 0n;
  prefixes = 0n;
  /** The addresses of VMs that were missing from the last reported list of VMs. No quota uses this number. */
  missing = 0n;

  /** Counts an allocation. @param size its number of addresses, negated when the allocation is removed */
  add({ prefix_length, missing_since }: Pick<Attributes, 'prefix_length' | 'missing_since'>, size: bigint): void {
    if (missing_since !== undefined) this.missing += size;
    if (prefix_length === undefined) this.addresses += size;
    else this.prefixes += size > 0n ? 1n : -1n;
  }

  /** Adds another amount, or subtracts it if `sign` is -1. */
  addAll({ addresses, prefixes, missing }: Readonly<Amount>, sign: 1n | -1n = 1n): void {
    this.addresses += sign * addresses;
    this.prefixes += sign * prefixes;
    this.missing += sign * missing;
  }
}

/** The totals of the allocations that begin in a span. */
export interface SpanContents {
  /** The number of allocations; a range counts as one. */
  readonly count: number;
  /** The number of addresses, including those in delegated prefixes. */
  readonly addresses: bigint;
  /** The addresses and prefixes, as quotas count them. */
  readonly amount: Amount;
}
