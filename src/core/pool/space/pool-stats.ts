import { type Span, spanAt } from '../../../base/collections/span.ts';
import type { Network } from '../network/network.ts';
import type { Counts } from './counts.ts';
import { type AllocationRegion, NetworkPool } from './network-pools.ts';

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
 * Returns the statistics of each pool in the configured order, followed by those of the addresses outside all pools, if any is usable.
 *
 * @param occupied free offsets that count as allocated
 */
export function poolStatsOf(network: Network, occupied: readonly bigint[]): PoolStats[] {
  const { pools } = network;
  if (!pools) return [];

  const regions = pools.usual === pools.remainder ? [...pools.all, pools.remainder] : pools.all;
  return regions.map((region) => statsOfPool(network, region, occupied));
}

/** How full one pool is, or the region outside all pools. */
export function statsOfPool(network: Network, region: AllocationRegion, occupied: readonly bigint[] = []): PoolStats {
  const { pools, assignable, freeSpace } = network;
  const pool = region instanceof NetworkPool ? region : undefined;
  const allocated = pool?.allocated ?? network.allocated - sum(pools?.all ?? [], (each) => each.allocated);
  const configured = BigInt(occupied.filter((offset) => spanAt(region.spans, offset)).length);

  return {
    name: pool?.settings.name ?? OUTSIDE,
    total: sum(region.spans, (span) => assignable.sizeOf(span)),
    allocated: allocated + configured,
    available: sum(region.spans, (span) => freeSpace.countIn(span)) - configured,
    cooling: coolingIn(network, region.spans),
    isDefault: region === pools?.usual,
  };
}

/** Like `countsOf`, for a part of a network. */
export function countsInRegion(network: Network, region: AllocationRegion, occupied: readonly bigint[]): Counts {
  const { allocated, available, cooling } = statsOfPool(network, region, occupied);
  const used = allocated - network.allocatedAsideIn(region.spans);
  return { allocated, available, cooling, used, capacity: used + available + cooling };
}

/** How many addresses of some spans are cooling. */
export function coolingIn({ released }: Network, spans: readonly Span[]): bigint {
  let count = 0n;
  for (const { first, last } of spans) {
    for (const cooling of released?.from(first) ?? []) {
      if (cooling.offset > last) break;
      const end = cooling.last < last ? cooling.last : last;
      count += end - (cooling.offset > first ? cooling.offset : first) + 1n;
    }
  }
  return count;
}

function sum<T>(items: readonly T[], count: (item: T) => bigint): bigint {
  return items.reduce((total, item) => total + count(item), 0n);
}
