import type { Present } from '../plan/use-over-time.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { isExistingPool } from '../../../core/pool/network/ranges.ts';
import { poolKey } from '../../../core/pool/network/use-by-hour.ts';
import { statsOfPool } from '../../../core/pool/space/pool-stats.ts';
import {
  type FindQuotas,
  type NetworkRoom,
  type RemainingQuota,
  type Room,
  servingPoolOf,
} from '../../../core/pool/decide/choice/room.ts';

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
 * Returns the capacity that a network's usage can actually grow into: without the addresses of devices, but with those that are cooling, and
 * within the quotas. An unused pool does not count, unless it is the default pool. If the default pool is full, requests without a pool are
 * refused, so no other pool counts.
 */
export function reachableCapacity(room: NetworkRoom, quotasOf: FindQuotas): bigint {
  const { network, pools } = room;
  // A quota of 0 only closes a network, and no quota on addresses limits delegated prefixes.
  const within = (count: bigint, quotas: readonly RemainingQuota[]) =>
    network.amount.prefixes > 0n
      ? count
      : quotas.reduce((least, { size, left }) => (size > 0n && left < least ? left : least), count);
  const leftIn = (each: Room) => within(each.fitsLater, quotasOf(network, servingPoolOf(each)));

  const usual = leftIn(room);
  const others = pools.filter(({ pool, region }) => usual > 0n && region.used > 0n && pool !== network.pools?.usual);
  const left = others.reduce((sum, each) => sum + leftIn(each), usual);
  return network.allocated + within(left, quotasOf(network, undefined));
}

function presentOf(
  { allocated, available }: Pick<Network, 'allocated' | 'available'>,
  { cooling }: { cooling: bigint },
) {
  return { allocated: Number(allocated), cooling: Number(cooling), capacity: allocated + available + cooling };
}
