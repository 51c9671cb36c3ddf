import type { Attributes } from '../events.ts';

/**
 * What quotas count: addresses, and delegated prefixes. A prefix does not count as addresses, because a /64 has more of them than
 * any quota.
 */
export class Amount {
  addresses = 0n;
  prefixes = 0n;
  /** Addresses of VMs that the last list of live VMs did not have. No quota counts them. */
  missing = 0n;

  /** Counts an allocation. @param size how many addresses it has; negative: it ends */
  add({ prefix_length, missing_since }: Pick<Attributes, 'prefix_length' | 'missing_since'>, size: bigint): void {
    if (missing_since !== undefined) this.missing += size;
    if (prefix_length === undefined) this.addresses += size;
    else this.prefixes += size > 0n ? 1n : -1n;
  }

  /** @param sign -1: subtracts it */
  addAll({ addresses, prefixes, missing }: Readonly<Amount>, sign: 1n | -1n = 1n): void {
    this.addresses += sign * addresses;
    this.prefixes += sign * prefixes;
    this.missing += sign * missing;
  }
}

/** What the allocations that begin in a span amount to. */
export interface Contents {
  /** A range counts as one. */
  readonly count: number;
  /** Those of delegated prefixes included. */
  readonly addresses: bigint;
  /** What counts against quotas. */
  readonly amount: Amount;
}
