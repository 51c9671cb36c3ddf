import type { Present } from '../plan/use-over-time.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { isExistingPool } from '../../../core/pool/network/ranges.ts';
import { poolKey } from '../../../core/pool/network/use-by-hour.ts';
import { poolStatsOf, statsOfPool } from '../../../core/pool/space/pool-stats.ts';

/** A network, or a pool in one, whose use is counted by hour. */
export interface UsageSource {
  /** The key under which the history counts this network or pool. */
  readonly key: string;
  readonly network: Network;
  /** Returns its current address counts. */
  readonly present: () => Present & { readonly capacity: bigint };
}

/** A network as a whole. */
export function networkSourcesOf(network: Network): UsageSource[] {
  return [{ key: network.id, network, present: () => presentOf(network, network.released ?? { cooling: 0n }) }];
}

/** Each pool of a network that can fill up. */
export function poolSourcesOf(network: Network): UsageSource[] {
  const pools = network.pools?.all.filter(({ settings }) => !isExistingPool(settings)) ?? [];
  return pools.map((pool) => {
    const { name } = pool.settings;
    const present = () => {
      const stats = statsOfPool(network, network.pools?.named(name) ?? pool); // each update of a network replaces its pools
      return presentOf(stats, stats);
    };
    return { key: poolKey(network.id, name), network, present };
  });
}

/**
 * Returns the capacity that a network's usage can actually grow into. The free addresses of an unused pool do not count, unless it is
 * the default pool. If the default pool is full, requests without a pool are refused, so no free addresses of other pools count.
 */
export function reachableCapacity(network: Network): bigint {
  const pools = poolStatsOf(network);
  const isFull = pools.some(({ isDefault, available, cooling }) => isDefault && available + cooling === 0n);
  const unreachable = pools.filter(({ isDefault, allocated }) => !isDefault && (isFull || allocated === 0n));
  const whole = network.allocated + network.available + (network.released?.cooling ?? 0n);
  return unreachable.reduce((rest, { available, cooling }) => rest - available - cooling, whole);
}

function presentOf(
  { allocated, available }: Pick<Network, 'allocated' | 'available'>,
  { cooling }: { cooling: bigint },
) {
  return { allocated: Number(allocated), cooling: Number(cooling), capacity: allocated + available + cooling };
}
