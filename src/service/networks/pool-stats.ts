import type { Network } from '../../pool/network.ts';
import type { NetworkPool } from '../../pool/space/network-pools.ts';

/** How full a pool of a network is. What is left of the total is reserved, excluded, or the gateway. */
export interface PoolStats {
  readonly name: string;
  readonly total: bigint;
  readonly allocated: bigint;
  readonly available: bigint;
  readonly cooling: bigint;
}

/** The pools of a network in their order. */
export function poolStatsOf(network: Network): PoolStats[] {
  return (network.pools?.all ?? []).map((pool) => statsOfPool(network, pool));
}

/** How full one pool is. */
export function statsOfPool(network: Network, pool: NetworkPool): PoolStats {
  return {
    name: pool.settings.name,
    total: pool.last - pool.first + 1n,
    allocated: pool.allocated,
    available: freeIn(network, pool),
    cooling: coolingIn(network, pool),
  };
}

function freeIn({ freeSpace: { free } }: Network, { first, last }: NetworkPool): bigint {
  let count = 0n;
  for (let at = free.next(first); at !== undefined && at <= last;) {
    const end = free.gap(at, last + 1n);
    count += end - at;
    at = free.next(end);
  }
  return count;
}

function coolingIn({ cooldown }: Network, { first, last }: NetworkPool): bigint {
  let count = 0n;
  for (const cooling of cooldown.from(first)) {
    if (cooling.offset > last) break;
    const end = cooling.last < last ? cooling.last : last;
    count += end - (cooling.offset > first ? cooling.offset : first) + 1n;
  }
  return count;
}
