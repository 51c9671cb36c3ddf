import { type Span, spanAt } from '../../../base/collections/span.ts';
import type { Network } from '../network/network.ts';
import type { NetworkPool } from './network-pools.ts';

/** The name that reports use for the addresses outside all pools. No pool can have this name. */
const OUTSIDE = '(outside)';

/** The utilization of a pool. `total` counts all of its addresses, including the gateway and those that are reserved or excluded. */
export interface PoolStats {
  readonly name: string;
  readonly total: bigint;
  readonly allocated: bigint;
  readonly available: bigint;
  readonly cooling: bigint;
  /** Whether a request that names no pool gets its address here. */
  readonly isDefault: boolean;
}

/**
 * Returns the statistics of each pool in the configured order, followed by {@link statsOutsidePools}.
 *
 * @param occupied free offsets that count as allocated
 */
export function poolStatsOf(network: Network, occupied: readonly bigint[] = []): PoolStats[] {
  const pools = (network.pools?.all ?? []).map((pool) =>
    withOccupied(statsOfPool(network, pool), pool.spans, occupied),
  );
  const outside = statsOutsidePools(network, occupied);
  return outside ? [...pools, outside] : pools;
}

function withOccupied(stats: PoolStats, spans: readonly Span[], occupied: readonly bigint[]): PoolStats {
  const count = BigInt(occupied.filter((offset) => spanAt(spans, offset) !== undefined).length);
  return { ...stats, allocated: stats.allocated + count, available: stats.available - count };
}

/**
 * Returns the statistics of the addresses outside all pools, or undefined if the network has no pools or no usable address outside them.
 */
export function statsOutsidePools(network: Network, occupied: readonly bigint[] = []): PoolStats | undefined {
  const { pools } = network;
  if (!pools || pools.usual !== pools.remainder) return undefined;
  const sum = (count: (span: Span) => bigint) => pools.remainder.spans.reduce((all, span) => all + count(span), 0n);
  const stats = {
    name: OUTSIDE,
    total: sum((span) => network.assignable.sizeOf(span)),
    allocated: pools.all.reduce((rest, { allocated }) => rest - allocated, network.allocated),
    available: sum((span) => freeIn(network, span)),
    cooling: sum((span) => coolingIn(network, span)),
    isDefault: true,
  };
  return withOccupied(stats, pools.remainder.spans, occupied);
}

/** How full one pool is. */
export function statsOfPool(network: Network, pool: NetworkPool): PoolStats {
  return {
    name: pool.settings.name,
    total: network.assignable.sizeOf(pool),
    allocated: pool.allocated,
    available: freeIn(network, pool),
    cooling: coolingIn(network, pool),
    isDefault: pool === network.pools?.usual,
  };
}

function freeIn({ free, assignable }: Network, { first, last }: Span): bigint {
  let count = 0n;
  for (let at = free.next(first); at !== undefined && at <= last;) {
    const end = free.gap(at, last + 1n);
    count += assignable.sizeOf({ first: at, last: end - 1n });
    at = free.next(end);
  }
  return count;
}

function coolingIn({ cooldown }: Network, { first, last }: Span): bigint {
  let count = 0n;
  for (const cooling of cooldown.from(first)) {
    if (cooling.offset > last) break;
    const end = cooling.last < last ? cooling.last : last;
    count += end - (cooling.offset > first ? cooling.offset : first) + 1n;
  }
  return count;
}
