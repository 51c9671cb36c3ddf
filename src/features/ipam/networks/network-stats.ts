import type { Network } from '../../../core/pool/network/network.ts';
import { type Counts, countsOf } from '../../../core/pool/space/counts.ts';
import { type PoolStats, poolStatsOf } from '../../../core/pool/space/pool-stats.ts';
import { occupiedIn, type Strangers } from '../../../core/pool/network/strangers.ts';

/** How full a network is. */
export interface NetworkCounts extends Counts {
  readonly network: Network;
  /** The number of addresses in the CIDR, or of subnets if each VM gets one. */
  readonly total: bigint;
  /**
   * The addresses that are neither allocated, available, nor cooling: the gateway, exclusions, unused addresses outside the ranges, and so
   * on.
   */
  readonly reserved: bigint;
  readonly pools: readonly PoolStats[];
  /** The lowest address that is free now. */
  readonly first_available: string | undefined;
  /** The address that the strategy allocated last. */
  readonly last_allocated: string | undefined;
}

/** Counts the addresses of a network as it is now. Leases that have expired but are not released yet still count as allocated. */
export function statsOf(network: Network, strangers: Strangers | undefined): NetworkCounts {
  const { assignable, cursor } = network;
  const occupied = occupiedIn(network, strangers);
  const counts = countsOf(network, occupied);
  const total = assignable.sizeOf(assignable.space);
  const lowest = occupied.length === 0 ? network.freeSpace.lowest : lowestBesides(network, new Set(occupied));
  return {
    network,
    total,
    ...counts,
    reserved: total - counts.allocated - counts.available - counts.cooling,
    pools: poolStatsOf(network, occupied),
    first_available: lowest === undefined ? undefined : network.ipAt(lowest),
    last_allocated: cursor.last === undefined ? undefined : network.ipAt(cursor.last),
  };
}

function lowestBesides({ free, assignable }: Network, occupied: ReadonlySet<bigint>): bigint | undefined {
  let offset = free.next(assignable.space.first);
  while (offset !== undefined && occupied.has(offset)) offset = free.next(offset + 1n);
  return offset;
}
