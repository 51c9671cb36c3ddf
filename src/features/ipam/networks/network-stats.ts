import type { Network } from '../../../core/pool/network/network.ts';
import { type Counts, countsOf } from '../../../core/pool/space/counts.ts';
import { type PoolStats, poolStatsOf } from '../../../core/pool/space/pool-stats.ts';
import { occupiedIn, type Strangers } from '../../../core/pool/network/strangers.ts';
import type { NetworkRoom } from '../../../core/pool/decide/choice/room.ts';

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
  /** The address that the strategy allocated last. */
  readonly last_allocated: string | undefined;
}

/** The counts of a network, and how many new VMs fit. */
export interface CountsAndRoom extends NetworkCounts {
  readonly room: NetworkRoom;
}

/** Counts the addresses of a network as it is now. Leases that have expired but are not released yet still count as allocated. */
export function statsOf(network: Network, strangers: Strangers | undefined): NetworkCounts {
  const { assignable, cursor } = network;
  const occupied = occupiedIn(network, strangers);
  const counts = countsOf(network, occupied);
  const total = assignable.sizeOf(assignable.space);
  return {
    network,
    total,
    ...counts,
    reserved: total - counts.allocated - counts.available - counts.cooling,
    pools: poolStatsOf(network, occupied),
    last_allocated: cursor.last === undefined ? undefined : network.ipAt(cursor.last),
  };
}
