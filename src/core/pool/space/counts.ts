import type { Network } from '../network/network.ts';

/** The levels that the summary counts and the log reports, in percent of the capacity. See ../decide/choice/room.ts for what is "full". */
export const FILL_LEVELS = [80, 90, 100] as const;

/** How full a network is. Statistics, health checks, and filters share these counts, so that they agree. */
export interface Counts {
  /** The allocated addresses, including the static addresses of guests. */
  readonly allocated: bigint;
  readonly available: bigint;
  readonly cooling: bigint;
  /** The part of `allocated` that is not set aside. */
  readonly used: bigint;
  /** The sum of `used`, `available`, and `cooling`. */
  readonly capacity: bigint;
}

/** The counts of a whole network. */
export interface WholeCounts extends Counts {
  /** The number of addresses in the CIDR, or of subnets if each VM gets one. */
  readonly total: bigint;
  /**
   * The addresses that are neither allocated, available, nor cooling: the gateway, exclusions, unused addresses outside the ranges, and so
   * on.
   */
  readonly reserved: bigint;
}

/** @param occupied free offsets that count as allocated; see {@link ../network/obstacles.ts occupiedIn} */
export function countsOf(network: Network, occupied: readonly bigint[]): WholeCounts {
  const allocated = network.allocated + BigInt(occupied.length);
  const available = network.available - BigInt(occupied.length);
  const cooling = network.released?.cooling ?? 0n;
  const used = allocated - network.allocatedAside;

  const total = network.assignable.sizeOf(network.assignable.space);
  const reserved = total - allocated - available - cooling;
  return { total, reserved, allocated, available, cooling, used, capacity: used + available + cooling };
}

/** The share of the capacity that is used, from 0 to 1. */
export function fullnessOf({ used, capacity }: Counts): number {
  return capacity === 0n ? 0 : Number(used) / Number(capacity);
}
