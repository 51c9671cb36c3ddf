// The addresses that any owner may get. Each search leaves out those that `avoid` rejects.
import { clipSpans, spanAt } from '../../../../base/collections/span.ts';
import type { Network } from '../../network/network.ts';
import type { CoolingSpan } from '../../space/cooling-span.ts';
import type { AllocationRegion } from '../../space/network-pools.ts';
import { type FindObstacle, skipping } from '../../space/skipping.ts';
import { pickOne, pickRun, pickWithin, type Searchable, type SearchStrategy } from '../../space/strategy.ts';
import { occupantOf } from './address-state.ts';
import { isInRegion, type Need, regionOf, spanFrom } from './need.ts';

/** Returns the strategy's choice among the free addresses that are sticky for nobody. */
export function freeAddress(
  network: Network,
  need: Need,
  strategy: SearchStrategy,
  avoid?: FindObstacle,
): bigint | undefined {
  return pickFree(network, skipping(preferredOffsets(network, need), avoid), need, strategy);
}

export function preferredOffsets(network: Network, need: Need): Searchable {
  const { sticky } = network.cooldown;
  const free = network.freeFor(need.pool);
  return free === network.free ? sticky.preferred : skipping(free, (span) => sticky.endIn(span));
}

/** Returns the sticky address that has been free longest. A range begins there, and a prefix contains it, or else they go wherever they fit. */
export function oldestSticky(
  network: Network,
  need: Need,
  strategy: SearchStrategy,
  avoid?: FindObstacle,
): bigint | undefined {
  const { size, isPrefix } = need;
  const { space } = network.assignable;
  const region = regionOf(network, need);
  const free = network.freeFor(need.pool);
  const anywhere = pickFree(network, skipping(free, avoid), need, strategy);
  if (anywhere === undefined) return undefined;
  const startAt = (offset: bigint) => (isPrefix ? offset - ((network.origin + offset) % size) : offset);
  const oldest = network.cooldown.sticky.queueOf(region, space, free).find((offset) => {
    const span = spanFrom(startAt(offset), need);
    if (span.first === anywhere) return undefined; // it fits, even if it begins with the network address, which is never free
    const gap = free.gap(span.first, span.last + 1n);
    const border = isInRegion(region, span) ? undefined : spanAt(region?.spans ?? [], offset)?.last;
    const obstacle = gap <= span.last ? gap : (border ?? avoid?.(span));
    return obstacle !== undefined && isPrefix ? span.last : obstacle;
  });
  return oldest === undefined ? anywhere : startAt(oldest);
}

/** If `cooldown_policy` is `oldest`, returns the first assignable address of the span whose cool-down ends first. */
export function oldestCooling(network: Network, need: Need, avoid?: FindObstacle): bigint | undefined {
  if (network.settings.cooldown_policy !== 'oldest' || need.size !== 1n) return undefined;
  const region = regionOf(network, need);
  const firstAssignableIn = ({ offset, last }: CoolingSpan) => {
    for (const span of clipSpans(region?.spans ?? [network.assignable.space], offset, last)) {
      for (let at = network.requestable.nextAssignable(span.first); at !== undefined && at <= span.last;) {
        const obstacle = avoid?.({ first: at, last: at });
        if (obstacle === undefined) return at;
        at = network.requestable.nextAssignable(obstacle + 1n);
      }
    }
    return undefined;
  };
  const isAllocatable = (cooling: CoolingSpan) =>
    firstAssignableIn(cooling) !== undefined &&
    !network.freeSpace.isEarmarked({ first: cooling.offset, last: cooling.last });
  const cooling = network.cooldown.oldest(isAllocatable);
  return cooling && firstAssignableIn(cooling);
}

/** Returns the free offset that the strategy chooses or, for a prefix, the start of the first aligned run that fits. */
export function pickFree(network: Network, free: Searchable, need: Need, strategy: SearchStrategy): bigint | undefined {
  const { size, isPrefix } = need;
  const region = regionOf(network, need);
  const { requestable: assignable, origin } = network;
  const { space } = assignable;
  if (isPrefix) {
    // The network address is never free, but it may be the first address of a delegated prefix.
    const { first } = space;
    const isOpen = size > 1n && isInRegion(region, { first, last: first + size - 1n });
    const isRestFree =
      isOpen && free.next(first + 1n) === first + 1n && free.nextRun(first + 1n, size - 1n) === first + 1n;
    if (isRestFree && assignable.isSpareNetworkAddress && !occupantOf(network, { first, last: first })) return first;
    const fit = { count: size, aligned: size, origin };
    return region ? pickWithin(free, region.spans, first, fit) : pickRun(free, space, first, fit);
  }
  if (region) return pickIn(region, free, strategy, { count: size, aligned: 1n, origin });
  const start = strategy.start(space, network.cursor.position);
  return size === 1n ? pickOne(free, space, start) : pickRun(free, space, start, { count: size, aligned: 1n, origin });
}

function pickIn(
  region: AllocationRegion,
  free: Searchable,
  strategy: SearchStrategy,
  fit: Parameters<typeof pickWithin>[3],
) {
  const { spans, cursor } = region;
  const first = spans[0]?.first;
  const last = spans.at(-1)?.last;
  if (first === undefined || last === undefined) return undefined;
  return pickWithin(free, spans, strategy.start({ first, last }, cursor.position), fit);
}
