import type { Network } from '../../../core/pool/network/network.ts';
import { countsOf, type WholeCounts } from '../../../core/pool/space/counts.ts';
import { type PoolStats, poolStatsOf } from '../../../core/pool/space/pool-stats.ts';
import type { Obstacles } from '../../../core/pool/network/obstacles.ts';
import type { NetworkRoom } from '../../../core/pool/decide/choice/room.ts';

/** How full a network is. */
export interface NetworkCounts extends WholeCounts {
  readonly network: Network;
  readonly pools: readonly PoolStats[];
  /** The address that the strategy allocated last. */
  readonly last_allocated: string | undefined;
}

/** The counts of a network, and how many new VMs fit. */
export interface CountsAndRoom extends NetworkCounts {
  readonly room: NetworkRoom;
}

/** Counts the addresses of a network as it is now. Leases that have expired but are not released yet still count as allocated. */
export function statsOf(network: Network, obstacles: Obstacles): NetworkCounts {
  const { cursor } = network;
  const occupied = obstacles.occupiedIn(network);
  return {
    network,
    ...countsOf(network, occupied),
    pools: poolStatsOf(network, occupied),
    last_allocated: cursor.last === undefined ? undefined : network.ipAt(cursor.last),
  };
}
