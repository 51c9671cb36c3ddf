import type { Network } from '../../pool/network.ts';
import { type PoolStats, poolStatsOf } from '../../pool/space/pool-stats.ts';
import { occupiedIn, type Strangers } from '../../pool/strangers.ts';

/** How full a network is. */
export interface NetworkStats {
  readonly network: Network;
  /** The number of addresses in the CIDR, or of subnets if each VM gets one. It is the sum of the next four fields. */
  readonly total: bigint;
  /** The allocated addresses, including the static addresses of guests. */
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
export function statsOf(network: Network, strangers: Strangers | undefined): NetworkStats {
  const { assignable, cursor } = network;
  const occupied = occupiedIn(network, strangers);
  const { allocated, available } = countsOf(network, occupied);
  const total = assignable.sizeOf(assignable.space);
  const cooling = network.released?.cooling ?? 0n;
  const lowest = occupied.length === 0 ? network.freeSpace.lowest : lowestBesides(network, new Set(occupied));
  return {
    network,
    total,
    allocated,
    available,
    cooling,
    reserved: total - allocated - available - cooling,
    pools: poolStatsOf(network, occupied),
    first_available: lowest === undefined ? undefined : network.ipAt(lowest),
    last_allocated: cursor.last === undefined ? undefined : network.ipAt(cursor.last),
  };
}

/** @param occupied from {@link occupiedIn} */
export function countsOf(
  { allocated, available }: Network,
  occupied: readonly bigint[],
): Pick<NetworkStats, 'allocated' | 'available'> {
  const count = BigInt(occupied.length);
  return { allocated: allocated + count, available: available - count };
}

function lowestBesides({ free, assignable }: Network, occupied: ReadonlySet<bigint>): bigint | undefined {
  let offset = free.next(assignable.space.first);
  while (offset !== undefined && occupied.has(offset)) offset = free.next(offset + 1n);
  return offset;
}
