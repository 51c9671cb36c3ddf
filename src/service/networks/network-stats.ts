import type { Network } from '../../pool/network.ts';
import { type PoolStats, poolStatsOf } from '../../pool/space/pool-stats.ts';

/** How full a network is. */
export interface NetworkStats {
  readonly network: Network;
  /** All addresses of the CIDR, or all of its subnets if each VM gets one. The four others add up to it. */
  readonly total: bigint;
  readonly allocated: bigint;
  readonly available: bigint;
  readonly cooling: bigint;
  /** The rest: network address, broadcast, gateway, exclusions, reservations, outside of the ranges. */
  readonly reserved: bigint;
  readonly pools: readonly PoolStats[];
  /** The lowest address that is free now. */
  readonly first_available: string | undefined;
  /** The address that the strategy allocated last. */
  readonly last_allocated: string | undefined;
}

/** Counts the addresses of a network as it is now, with leases that have expired and are not released yet. */
export function statsOf(network: Network): NetworkStats {
  const { allocated, available, assignable, cursor } = network;
  const total = assignable.sizeOf(assignable.space);
  const cooling = network.released?.cooling ?? 0n;
  const { lowest } = network.freeSpace;
  return {
    network,
    total,
    allocated,
    available,
    cooling,
    reserved: total - allocated - available - cooling,
    pools: poolStatsOf(network),
    first_available: lowest === undefined ? undefined : network.ipAt(lowest),
    last_allocated: cursor.last === undefined ? undefined : network.ipAt(cursor.last),
  };
}
