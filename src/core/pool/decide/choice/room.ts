/*
 * Counts how many new VMs fit into a network and its pools: how many requests for any one address, without a MAC, would succeed in a row.
 * Everything that says "room" or "full" to people asks here, through engine/limits/rooms.ts, so that it agrees with what a request gets.
 */
import { spanAt, subtractSpans } from '../../../../base/collections/span.ts';
import type { Steps } from '../../../../base/collections/steps.ts';
import { OBSTACLE_LIMITS, type ObstacleLimit, obstacleLimitOf } from '../../../../base/obstacle-kinds.ts';
import type { AddressSpace } from '../../address-space.ts';
import type { Network } from '../../network/network.ts';
import { isExistingPool } from '../../network/ranges.ts';
import type { FindCandidates, Obstacle, Obstacles } from '../../network/obstacles.ts';
import { isAddedRange } from '../../reservation/growth.ts';
import { Assignable } from '../../space/assignable.ts';
import { type Counts, countsOf, fullnessOf } from '../../space/counts.ts';
import { NetworkPool } from '../../space/network-pools.ts';
import { coolingIn, countsInRegion } from '../../space/pool-stats.ts';
import { fixedIn, macChoiceIn } from '../fixed-macs.ts';

/** What can keep unallocated addresses from new VMs. The limit is the first of them that keeps more addresses than still fit. */
const CAUSES = [
  ...(Object.keys(OBSTACLE_LIMITS) as ObstacleLimit[]),
  'fixed_macs',
  'added_range',
  'cooldown',
  'pools',
] as const;
type RoomCause = (typeof CAUSES)[number];

/** What is left of a quota on addresses. */
export interface RemainingQuota {
  readonly kind: 'network' | 'pool' | 'tenant';
  readonly name: string;
  readonly size: bigint;
  readonly left: bigint;
}

/** Returns the quotas that apply to an allocation in a pool or, without one, outside all pools. */
export type FindQuotas = (network: Network, pool: NetworkPool | undefined) => readonly RemainingQuota[];

/** The room for the requests that name one pool, or for those that name none. */
export interface Room {
  readonly network: Network;
  readonly pool: NetworkPool | undefined;
  readonly fits: bigint;
  /** The number of which `fits` is the rest: the quota if that is the limit, or else the capacity of `region`. */
  readonly outOf: bigint;
  readonly limit: 'addresses' | RoomCause | `${RemainingQuota['kind']}_quota` | 'inactive';
  /** What keeps the most of the available addresses from these requests, even if they are few. */
  readonly keptBy: RoomCause | undefined;
  /** The quota that is the limit, if one is. */
  readonly quota?: RemainingQuota;
  /** One of the obstacles that are the limit, if any are. */
  readonly obstacle: Obstacle | undefined;
  /** How many VMs would fit once all cool-downs have ended, whatever the quotas and the network's status. */
  readonly fitsLater: bigint;
  /** The counts of the addresses among which the allocator chooses. */
  readonly region: Counts;
  /** Whether a shortage here deserves an alarm. It does not if the place is meant to be full, or if its network's alarm says the same. */
  readonly isWatched: boolean;
}

/** The room for the requests that name no pool. */
export interface NetworkRoom extends Room {
  readonly whole: Counts;
  readonly pools: readonly Room[];
  /** The free offsets that an obstacle keeps from new VMs, in no order. */
  readonly withheld: readonly bigint[];
  /** How many of the withheld offsets are static addresses of guests. */
  readonly staticCount: number;
  /** The lowest free offset that the allocator would not skip. */
  readonly lowest: bigint | undefined;
}

/** What decides about the room, besides the network itself. */
interface RoomContext {
  readonly space: AddressSpace;
  readonly obstacles: Obstacles;
  readonly candidatesIn: FindCandidates;
  readonly isInDemand: (network: Network) => boolean;
}

/** The unallocated offsets that the allocator skips. It takes a `doubtful` one if it finds no other. */
type Skipped = ReadonlyMap<bigint, Obstacle | 'fixed_macs' | 'doubtful'>;

/** Smaller networks, such as those between two routers, are meant to be full. */
const MIN_SIZE = 8n;
/** The cost of looking for a device at one address, or of counting one region, in the units of {@link Steps}. */
const EXAMINE = 16;

/** Counts the room that the addresses leave. The result can be cached; {@link withinLimits} completes it. */
export function* roomIn(network: Network, context: RoomContext): Steps<NetworkRoom> {
  const skipped = yield* skippedIn(network, context);
  yield EXAMINE * (1 + (network.pools?.all.length ?? 0));

  const occupied = context.obstacles.occupiedIn(network);
  const whole = countsOf(network, occupied);
  const survey = { network, skipped, occupied, whole, isWatched: !isTiny(network) || context.isInDemand(network) };
  const pools = network.pools?.all.map((pool) => roomOfRegion(survey, pool)) ?? [];

  const isWithheld = (offset: bigint) => typeof skipped.get(offset) === 'object';
  const withheld = [...skipped.keys()].filter((offset) => isWithheld(offset) && network.freeSpace.has(offset));
  const lowest = lowestFree(network, (offset) => skipped.has(offset)) ?? lowestFree(network, isWithheld);
  return Object.assign(roomOfRegion(survey, undefined), {
    whole,
    pools,
    withheld,
    staticCount: occupied.length,
    lowest,
  });
}

/** Applies the network's status and the quotas. These are not cached, because a tenant's quota depends on other networks and on the caller. */
export function withinLimits(room: NetworkRoom, quotasOf: FindQuotas): NetworkRoom {
  const usual = limited(room, quotasOf);
  if (room.pools.length === 0) return usual;

  const pools = room.pools.map((each) => {
    const own = limited(each, quotasOf);
    const sharesLimit = own.quota && own.limit !== 'pool_quota' && own.limit === usual.limit;
    return sharesLimit ? { ...own, isWatched: false } : own;
  });
  return { ...usual, pools };
}

/** Returns the pool from which a room's requests get their addresses, whether or not they name it. */
export function servingPoolOf({ network, pool }: Room): NetworkPool | undefined {
  const region = pool ?? network.pools?.usual;
  return region instanceof NetworkPool ? region : undefined;
}

/** Whether under a tenth still fits, where that deserves an alarm. */
export function isScarce({ fits, outOf, isWatched }: Room): boolean {
  return isWatched && (fits === 0n || fits * 10n < outOf);
}

/** How full a network is for new VMs, in percent. That is never less than its utilization. */
export function fullPercentOf({ fits, outOf, whole, isWatched }: NetworkRoom): number {
  const taken = fits === 0n ? 1 : Number(outOf - fits) / Number(outOf);
  return 100 * Math.max(fullnessOf(whole), isWatched ? taken : 0);
}

/** The number of addresses that a network could allocate if it had no reservations. */
export function sizeWithoutReservations({ cidr, gateway, settings, origin }: Network): bigint {
  return new Assignable(cidr, gateway, settings, [], origin).size;
}

function* skippedIn(network: Network, { space, obstacles, candidatesIn }: RoomContext): Steps<Skipped> {
  const here = obstacles.in(network);
  const skipped = new Map<bigint, Obstacle | 'fixed_macs' | 'doubtful'>();
  for (const offset of candidatesIn(network)) {
    yield EXAMINE;
    if (skipped.has(offset) || network.byOffset(offset)) continue;

    const obstacle = here.withholding(offset);
    if (obstacle) skipped.set(offset, obstacle);
    else if (here.findAny({ first: offset, last: offset }) !== undefined) skipped.set(offset, 'doubtful');
  }

  const macChoice = macChoiceIn(space, network, { vm_id: '', nic: '' }, undefined, 1n);
  for (const span of fixedIn(network)) {
    const isOpen = (skipped.get(span.first) ?? 'doubtful') === 'doubtful';
    if (isOpen && macChoice?.findObstacle(span) !== undefined) skipped.set(span.first, 'fixed_macs');
  }
  return skipped;
}

/** What all regions of a network have in common. */
interface Survey extends Pick<NetworkRoom, 'network' | 'whole' | 'isWatched'> {
  readonly skipped: Skipped;
  readonly occupied: readonly bigint[];
}

function roomOfRegion(survey: Survey, pool: NetworkPool | undefined): Room {
  const { network, skipped, occupied, whole } = survey;
  const part = pool ?? network.pools?.usual;
  const spans = part?.spans ?? [network.assignable.space];
  const region = part ? countsInRegion(network, part, occupied) : whole;

  // The addresses of an `existing-N` pool are free only for the requests that name it, so the statistics leave them out.
  const onRequest = pool && isExistingPool(pool.settings) ? network.freeFor(pool) : undefined;
  let free = onRequest?.count ?? region.available + BigInt(occupied.filter((offset) => spanAt(spans, offset)).length);
  let cooling = region.cooling;
  // An address that was reserved or excluded while it cools will not become free.
  if (cooling > 0n) cooling -= coolingIn(network, subtractSpans(spans, network.requestable.spans));

  const kept: Partial<Record<RoomCause, bigint>> = {};
  const keptFree: typeof kept = {};
  const examples = new Map<string, Obstacle>();
  for (const [offset, skip] of skipped) {
    if (skip === 'doubtful' || !spanAt(spans, offset)) continue;
    const isFree = (onRequest ?? network.freeSpace).has(offset);
    if (isFree) free--;
    else if (network.released?.at(offset) && spanAt(network.requestable.spans, offset)) cooling--;
    else continue;

    const cause = skip === 'fixed_macs' ? skip : obstacleLimitOf(skip.kind);
    if (cause === undefined) continue;
    kept[cause] = (kept[cause] ?? 0n) + 1n;
    // Static addresses already count as allocated.
    if (isFree && cause !== 'static_addresses') keptFree[cause] = (keptFree[cause] ?? 0n) + 1n;
    if (skip !== 'fixed_macs') examples.getOrInsert(cause, skip);
  }

  const fitsLater = free + cooling;
  const fits = network.settings.cooldown_policy === 'oldest' ? fitsLater : free;
  const added = network.reservationIndex.fromGrowth.find(isAddedRange);
  kept.added_range = added ? network.assignable.sizeOf(added) : 0n;
  kept.cooldown = fitsLater - fits;
  kept.pools = pool ? 0n : whole.available - region.available;
  const limit = CAUSES.find((cause) => (kept[cause] ?? 0n) > fits) ?? 'addresses';

  keptFree.pools = kept.pools;
  const [keptBy] = CAUSES.filter((each) => keptFree[each]).sort((a, b) => Number(keptFree[b]) - Number(keptFree[a]));

  // A pool whose addresses are all reserved or excluded only documents them.
  const isExempt = pool && (onRequest !== undefined || region.capacity === 0n || pool === network.pools?.usual);
  const isWatched = survey.isWatched && !isExempt;
  const obstacle = examples.get(limit);
  return { network, pool, fits, outOf: region.capacity, limit, keptBy, obstacle, fitsLater, region, isWatched };
}

function limited<R extends Room>(room: R, quotasOf: FindQuotas): R {
  if (room.network.settings.drain) {
    return { ...room, fits: 0n, limit: 'inactive', obstacle: undefined, isWatched: false };
  }

  let result = room;
  for (const quota of quotasOf(room.network, servingPoolOf(room))) {
    const { kind, size, left } = quota;
    if (left < result.fits) {
      result = { ...result, fits: left, outOf: size, limit: `${kind}_quota`, obstacle: undefined, quota };
    }
    if (size === 0n) result = { ...result, isWatched: false };
  }
  return result;
}

function lowestFree({ freeSpace }: Network, isSkipped: (offset: bigint) => boolean): bigint | undefined {
  let offset = freeSpace.lowest;
  while (offset !== undefined && isSkipped(offset)) offset = freeSpace.next(offset + 1n);
  return offset;
}

/** Whether a network is so small that it is meant to be full. One whose addresses are all reserved or excluded only documents them. */
export function isTiny(network: Network): boolean {
  const { size } = network.assignable;
  if (size >= MIN_SIZE) return false;
  return size === 0n || network.reservations.size === 0 || sizeWithoutReservations(network) < MIN_SIZE;
}
