import { ownerKey, sameOwner } from '../allocation/allocation.ts';
import { PoolError } from '../../errors.ts';
import { countOf } from '../../net/count.ts';
import type { Owner } from '../events/events.ts';
import { addedRangeAdvice } from '../reservation/growth.ts';
import { type AssignableTo, isOnRequest, type Unassignable } from '../space/assignable.ts';
import type { CoolingSpan } from '../space/cooling-span.ts';
import type { Network } from '../network/network.ts';
import { isSameVm } from '../owner/normalize.ts';
import { type ReservedSpan, reservingHostOf } from '../reservation/reservation.ts';
import type { AllocationRegion, NetworkPool } from '../space/network-pools.ts';
import { type FindObstacle, skipping } from '../space/skipping.ts';
import type { Strangers } from '../network/strangers.ts';
import { clipSpans, type Span, spanAt } from '../../collections/span.ts';
import { lowest, pickOne, pickRun, pickWithin, type Searchable, type SearchStrategy } from '../space/strategy.ts';
import type { MacChoice } from './fixed-macs.ts';
import { type Claimant, obstacleOutsideRanges, recordsOutsideRanges } from './outside-ranges.ts';

/** An owner's requirements for its addresses. */
interface Need extends Claimant {
  /** The requested first address, or undefined if any will do. */
  readonly ip: string | undefined;
  readonly size: bigint;
  /** Whether a prefix is requested. A prefix is aligned to a multiple of `size`, and may include the network address. */
  readonly isPrefix: boolean;
  /**
   * The requested pool. If undefined, an address that is requested or reserved may be in any pool, and any other address comes from
   * {@link NetworkPools.usual}.
   */
  readonly pool: NetworkPool | undefined;
  /** Whether the requested address is floating: it may fail over between VMs that have the same NIC name. */
  readonly isFloating?: boolean;
  /** Whether the requested address may lie outside the ranges. */
  readonly outsideRanges?: boolean | undefined;
  /** The sightings of unknown devices; undefined if there are none. */
  readonly strangers?: Strangers | undefined;
  /** The MAC in the request, which may be `auto`. */
  readonly mac?: string | null | undefined;
  /** How fixed MACs restrict the choice; undefined if the network has no fixed MACs. */
  readonly macChoice?: MacChoice | undefined;
}

/** The offsets that were chosen for an allocation. */
export interface ChosenOffsets {
  readonly offset: bigint;
  readonly last: bigint;
  /** Whether the offsets were chosen by something other than the strategy. The search cursor then stays where it is. */
  readonly requested: boolean;
}

/**
 * Chooses the addresses for an allocation. It tries, in order: the requested address, an address reserved for the owner, the address whose
 * fixed MAC is the NIC's MAC, the owner's previous address, and the strategy's choice.
 *
 * After a user has replaced an owner's address, the old address may stay reserved for the owner, as a `former_address`. It is tried last,
 * because choosing it would undo the replacement.
 */
export function findPlace(network: Network, need: Need, strategy: SearchStrategy, now: number): ChosenOffsets {
  const { owner, ip, size } = need;
  if (ip !== undefined) return named(network, ip, need);
  const assignable = network.requestable.to(owner);
  const region = need.pool ?? network.pools?.usual;
  const previous = previousOf(network, assignable, need, now);
  // If the owner has a `former_address` reservation, a user chose `previous` as the replacement. So accept it outside the default pool too.
  const wasChosen = previous !== undefined && network.assignable.reservedFor(owner).some(isReplaced);
  const isNear =
    previous !== undefined && isIn(wasChosen ? need.pool : region, { first: previous, last: previous + size - 1n });
  const own =
    reservedFor(network, assignable, need, previous, isWanted) ??
    fixedFor(network, assignable, need) ??
    (isNear && !isLost(network, need, previous) ? previous : undefined) ??
    previousOutsideRanges(network, need, now);
  if (own !== undefined) return { offset: own, last: own + size - 1n, requested: true };
  const place = need.strangers
    ? chooseAround(need.strangers, network, need, strategy, region)
    : choose(network, need, strategy, region);
  if (place) return place;
  const former = reservedFor(network, assignable, need, previous, isReplaced);
  if (former === undefined) throw exhausted(network, need, now, region);
  return { offset: former, last: former + size - 1n, requested: true };
}

const isReplaced = ({ reservation }: ReservedSpan): boolean => reservation.kind === 'former_address';
const isWanted = (span: ReservedSpan): boolean => !isReplaced(span);

/** Returns the address whose fixed MAC is the NIC's MAC, if it is available. Like a reserved address, it may be in any pool. */
function fixedFor(network: Network, assignable: AssignableTo, { owner, pool, macChoice }: Need): bigint | undefined {
  if (macChoice?.own === undefined) return undefined;
  const span = { first: macChoice.own, last: macChoice.own };
  const isOpen = isIn(pool, span) && assignable.firstUnassignable(span, false) === undefined;
  return isOpen && !isClaimed(network, span, owner) ? span.first : undefined;
}

/**
 * Whether an owner should not get its previous address back, because the address now has another fixed MAC, or another device uses it. If
 * the request has no MAC, a device that was seen at the address is ignored, because it may be the owner itself.
 */
function isLost(network: Network, { strangers, mac, macChoice, size }: Need, previous: bigint): boolean {
  const span = { first: previous, last: previous + size - 1n };
  if (macChoice?.findObstacle(span) !== undefined) return true;
  if (strangers?.configured?.find(network, span) !== undefined)
    return !strangers.configured.isFor(network, previous, mac ?? undefined);
  return (
    strangers !== undefined &&
    typeof mac === 'string' &&
    mac !== 'auto' &&
    strangers.hasOtherMac(network, previous, mac)
  );
}

/**
 * Returns the owner's previous address if it lies outside the ranges and is still sticky, cooling, or held. A router may have leased that
 * address to someone else in the meantime, so it is not returned if any other device was seen there.
 */
function previousOutsideRanges(network: Network, need: Need, now: number): bigint | undefined {
  const { owner, size, isPrefix, pool, strangers, mac } = need;
  const { settings, assignable } = network;
  if ((settings.ranges ?? settings.pools) === undefined || size !== 1n || isPrefix) return undefined;
  const offset =
    returnableTo(network, need, now)?.offset ??
    assignable.reservedFor(owner).find(({ reservation }) => reservation.kind === 'hold')?.first;
  if (offset === undefined || assignable.unassignableAt(offset) !== 'outside the ranges') return undefined;
  const span = { first: offset, last: offset };
  if (!recordsOutsideRanges(network) || !isIn(pool, span) || isClaimed(network, span, owner)) return undefined;
  if (isLost(network, need, offset) || strangers?.hasSeenOther(network, offset, mac ?? undefined)) return undefined;
  return obstacleOutsideRanges(network, span, need) === undefined ? offset : undefined;
}

/**
 * Chooses addresses at which no unknown device was seen; see {@link Strangers}. If none is free, it accepts an address whose sighting is
 * doubtful, or shows the MAC in the request. It never accepts an address with a credible sighting of another device.
 */
function chooseAround(
  strangers: Strangers,
  network: Network,
  need: Need,
  strategy: SearchStrategy,
  region: AllocationRegion | undefined,
): ChosenOffsets | undefined {
  return (
    choose(network, need, strategy, region, (span) => strangers.findSuspected(network, span)) ??
    choose(network, need, strategy, region, (span) => strangers.findWithheld(network, span, need.mac ?? undefined))
  );
}

function choose(
  network: Network,
  need: Need,
  strategy: SearchStrategy,
  region: AllocationRegion | undefined,
  findStranger?: FindObstacle,
): ChosenOffsets | undefined {
  const { size, macChoice } = need;
  const findObstacle = macChoice ? (span: Span) => macChoice.findObstacle(span) ?? findStranger?.(span) : findStranger;
  const { sticky } = network.cooldown;
  const free = network.freeFor(need.pool);
  const preferred = free === network.free ? sticky.preferred : skipping(free, (span) => sticky.endIn(span));
  const picked = pick(network, skipping(preferred, findObstacle), need, strategy, region);
  if (picked !== undefined) return { offset: picked, last: picked + size - 1n, requested: false };
  // No other address is free, so fall back to addresses that are sticky for other owners, and then to cooling addresses.
  const isClear = (offset: bigint) => findObstacle?.({ first: offset, last: offset }) === undefined;
  const yielding = size === 1n && !region ? sticky.next() : undefined;
  const first =
    (yielding !== undefined && isClear(yielding) ? yielding : undefined) ??
    pick(network, skipping(free, findObstacle), need, strategy, region) ??
    (size === 1n ? oldestCooling(network, region, isClear) : undefined);
  return first === undefined ? undefined : { offset: first, last: first + size - 1n, requested: true };
}

/** Returns the free offset that the strategy chooses or, for a prefix, the start of the first aligned run that fits. */
function pick(
  network: Network,
  free: Searchable,
  { size, isPrefix }: Pick<Need, 'size' | 'isPrefix'>,
  strategy: SearchStrategy,
  region: AllocationRegion | undefined,
): bigint | undefined {
  const { requestable: assignable, origin } = network;
  const { space } = assignable;
  if (isPrefix) {
    // The network address is never free, but it may be the first address of a delegated prefix.
    const { first } = space;
    const isOpen = size > 1n && isIn(region, { first, last: first + size - 1n });
    const isRestFree =
      isOpen && free.next(first + 1n) === first + 1n && free.nextRun(first + 1n, size - 1n) === first + 1n;
    if (isRestFree && assignable.isSpareNetworkAddress && !isClaimed(network, { first, last: first })) return first;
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
  const [first, last] = [spans[0]?.first, spans.at(-1)?.last];
  if (first === undefined || last === undefined) return undefined;
  return pickWithin(free, spans, strategy.start({ first, last }, cursor.position), fit);
}

/** Whether the whole span lies in one contiguous part of a region. @param region undefined stands for the whole network */
function isIn(region: AllocationRegion | undefined, { first, last }: Span): boolean {
  if (!region) return true;
  const span = spanAt(region.spans, first);
  return span !== undefined && span.last >= last;
}

function named(network: Network, ip: string, need: Need): ChosenOffsets {
  const { owner, size, isPrefix, pool, isFloating } = need;
  const first = network.offsetOf(ip);
  if (first === undefined || first + size - 1n > network.assignable.space.last) {
    const text = `ip ${ip.slice(0, 64)} ${size === 1n ? 'is' : `and the ${size - 1n} addresses after it are`} not in network ${network.cidrText}`;
    throw new PoolError('invalid_address', text, { field: 'ip', ip: ip.slice(0, 64), network: network.id });
  }
  const last = first + size - 1n;
  if (isPrefix && (network.origin + first) % size !== 0n) {
    const text = `ip ${ip} is not the first address of a prefix of ${size} addresses`;
    throw new PoolError('invalid_address', text, { field: 'ip', ip, network: network.id });
  }
  refuseBorder(network, { first, last }, pool);
  const other = network.within({ first, last });
  if (other) {
    const by = other.vm_id === '' ? 'another owner' : other.vm_id;
    throw takenError(network, other.offset > first ? other.offset : first, `allocated to ${by}`, {
      vm_id: other.vm_id,
    });
  }
  const held = size === 1n ? heldForVm(network, first, owner) : undefined;
  for (const cooling of held ? [] : network.cooldown.from(first)) {
    if (cooling.offset > last) break;
    // A floating address skips the cool-down, so that a failover need not wait after the stopped VM's hook has released it.
    if (sameOwner(cooling, owner) || (isFloating && cooling.nic === owner.nic)) continue;
    const until = new Date(cooling.cooling_until).toISOString();
    throw takenError(network, cooling.offset > first ? cooling.offset : first, `cooling until ${until}`, {
      cooling_until: until,
    });
  }
  if (network.freeSpace.isEarmarked({ first, last }))
    throw new PoolError('conflict', `ip ${ip} is being allocated to another owner`, { field: 'ip' });
  const opened = held ?? (size === 1n ? ownOfHost(network, first, need) : undefined);
  const assignable = opened ? network.requestable.including([opened]) : network.requestable.to(owner);
  refuseUnassignable(network, assignable, { first, last }, need, held !== undefined);
  return { offset: first, last, requested: true };
}

/** Whether the guest's configuration has this address as a static address of the NIC. Such addresses usually lie outside the ranges. */
function isConfigured(network: Network, offset: bigint, { strangers, mac, size }: Need): boolean {
  return size === 1n && strangers?.configured?.isFor(network, offset, mac ?? undefined) === true;
}

/**
 * Returns the hold at an offset if it is for the owner's VM. Any NIC of that VM may request the address, because the guest may still be
 * using it.
 */
function heldForVm(network: Network, offset: bigint, { vm_id }: Owner): ReservedSpan | undefined {
  const span = network.requestable.reservedAt(offset);
  const { held_for, owner } = span?.reservation ?? {};
  return held_for && owner && isSameVm(owner.vm_id, vm_id) ? span : undefined;
}

/**
 * Returns the reservation of a hypervisor's own address, if the owner represents that hypervisor and nobody else has reserved the
 * address.
 */
function ownOfHost(network: Network, offset: bigint, { owner, standsFor }: Need): ReservedSpan | undefined {
  const all = network.reservationIndex.at(offset);
  const hosts = all.flatMap((each) => reservingHostOf(each) ?? []);
  const isOpen = all.every(
    (each) => reservingHostOf(each) !== undefined || (each.owner && sameOwner(each.owner, owner)),
  );
  return isOpen && hosts.some(standsFor) ? network.requestable.reservedAt(offset) : undefined;
}

/**
 * Refuses addresses outside the requested pool. Also refuses a range that crosses a pool boundary, because an allocation must count against
 * the quota of a single pool.
 */
function refuseBorder(network: Network, span: Span, pool: NetworkPool | undefined): void {
  if (!network.pools || isIn(pool ?? network.pools.regionAt(span.first), span)) return;
  const ip = network.ipAt(span.first);
  const what = span.first === span.last ? `ip ${ip} is` : `ip ${ip} to ${network.ipAt(span.last)} is`;
  const where = pool
    ? `in the pool ${pool.settings.name} (${pool.settings.range})`
    : 'entirely inside one pool or entirely outside all pools';
  throw new PoolError('invalid_address', `${what} not ${where}`, { field: 'ip', ip, network: network.id });
}

/** Throws `address_reserved` if the owner may not request an address in the span. @param isHeld whether it is held for the owner's VM */
function refuseUnassignable(network: Network, assignable: AssignableTo, span: Span, need: Need, isHeld: boolean): void {
  for (let first = assignable.firstUnassignable(span, need.isPrefix); first !== undefined;) {
    const reason = assignable.unassignableAt(first);
    const isRecorded =
      reason === 'outside the ranges' &&
      recordsOutsideRanges(network) &&
      (need.outsideRanges === true || isHeld || isConfigured(network, first, need));
    const end = isRecorded ? network.requestable.lastAlike(first) : first;
    const last = end < span.last ? end : span.last;
    const what = isRecorded ? obstacleOutsideRanges(network, { first, last }, need) : obstacleOf(reason);
    if (what !== undefined) {
      const ip = network.ipAt(first);
      throw new PoolError('address_reserved', `ip ${ip} is ${what}`, { field: 'ip', ip, network: network.id });
    }
    first = last === span.last ? undefined : assignable.firstUnassignable({ first: last + 1n, last: span.last }, false);
  }
}

function obstacleOf(reason: Unassignable | undefined): string | undefined {
  // A DNS server may itself be a VM, which gets its address by requesting it explicitly.
  if (isOnRequest(reason)) return undefined;
  return typeof reason === 'object' ? `reserved: ${reason.reason}` : `not assignable: ${String(reason)}`;
}

function takenError(network: Network, offset: bigint, what: string, details: Record<string, unknown>): PoolError {
  const ip = network.ipAt(offset);
  return new PoolError('address_taken', `ip ${ip} is ${what}`, { field: 'ip', ip, network: network.id, ...details });
}

/** Returns an available offset that is reserved for this owner, and prefers its previous address. */
function reservedFor(
  network: Network,
  assignable: AssignableTo,
  { owner, size, isPrefix, pool }: Need,
  previous: bigint | undefined,
  isEligible: (span: ReservedSpan) => boolean,
): bigint | undefined {
  const all = network.assignable.reservedFor(owner);
  if (all.length === 0) return undefined;
  const align = (offset: bigint) => (isPrefix ? offset + ((size - ((network.origin + offset) % size)) % size) : offset);
  const own = all.filter(isEligible);
  const inPool = pool ? own.flatMap((each) => [...clipSpans([each], pool.first, pool.last)]) : own;
  if (previous !== undefined && inPool.some(({ first, last }) => first <= previous && previous <= last))
    return previous;
  for (const { first, last } of inPool) {
    for (let at = align(first); at + size - 1n <= last;) {
      const span = { first: at, last: at + size - 1n };
      const obstacle = assignable.firstUnassignable(span, isPrefix) ?? endOfClaim(network, span, owner);
      if (obstacle === undefined) return at;
      const next = assignable.nextAssignable(obstacle + 1n);
      if (next === undefined) break;
      at = align(next);
    }
  }
  return undefined;
}

function isClaimed(network: Network, span: Span, owner?: Owner): boolean {
  return endOfClaim(network, span, owner) !== undefined;
}

/**
 * Returns the last offset of an allocation, a pending allocation (earmark), or another owner's cool-down that overlaps the span. The caller
 * continues its search after that offset, instead of trying each address, because the obstacle may be a whole delegated prefix.
 */
function endOfClaim(network: Network, span: Span, owner?: Owner): bigint | undefined {
  const taken = network.freeSpace.earmarkIn(span) ?? network.within(span);
  if (taken) return taken.last;
  for (const cooling of network.cooldown.from(span.first)) {
    if (cooling.offset > span.last) break;
    if (!owner || !sameOwner(cooling, owner)) return cooling.last;
  }
  return undefined;
}

/** The previous address of this owner, if it is still available. */
function previousOf(network: Network, assignable: AssignableTo, need: Need, now: number): bigint | undefined {
  const cooling = returnableTo(network, need, now);
  if (!cooling) return undefined;
  const span = { first: cooling.offset, last: cooling.last };
  if (assignable.firstUnassignable(span, need.isPrefix) !== undefined) return undefined;
  return isClaimed(network, span, need.owner) ? undefined : span.first;
}

/** Returns the owner's previous addresses if they are still cooling or sticky, and have the requested size. */
function returnableTo(network: Network, { owner, size, isPrefix }: Need, now: number): CoolingSpan | undefined {
  const cooling = ownerKey(owner) === undefined ? undefined : network.cooldown.of(owner);
  if (!cooling || cooling.last - cooling.offset + 1n !== size) return undefined;
  const { offset, cooling_until, sticky_until } = cooling;
  if (isPrefix && (network.origin + offset) % size !== 0n) return undefined;
  return sticky_until > now || (cooling_until > now && network.cooldown.at(offset) === cooling) ? cooling : undefined;
}

/** If `cooldown_policy` is `oldest`, returns the first assignable address of the span whose cool-down ends first. */
function oldestCooling(
  network: Network,
  region: AllocationRegion | undefined,
  isClear: (offset: bigint) => boolean,
): bigint | undefined {
  if (network.settings.cooldown_policy !== 'oldest') return undefined;
  const firstAssignableIn = ({ offset, last }: CoolingSpan) => {
    for (const span of clipSpans(region?.spans ?? [network.assignable.space], offset, last)) {
      const at = network.requestable.nextAssignable(span.first);
      if (at !== undefined && at <= span.last && isClear(at)) return at;
    }
    return undefined;
  };
  const isAllocatable = (cooling: CoolingSpan) =>
    firstAssignableIn(cooling) !== undefined &&
    !network.freeSpace.isEarmarked({ first: cooling.offset, last: cooling.last });
  const cooling = network.cooldown.oldest(isAllocatable);
  return cooling && firstAssignableIn(cooling);
}

function retiredAdvice(network: Network, size: bigint, pool: NetworkPool | undefined): string | undefined {
  if (size > 1n) return undefined;
  const spare = network.retired.find(({ ip }) => {
    const first = network.offsetOf(ip);
    if (first === undefined || network.assignable.unassignableAt(first) !== 'retired') return false;
    return isIn(pool, { first, last: first }) && !isClaimed(network, { first, last: first });
  });
  return (
    spare &&
    `${spare.ip} is allocated only on request, because older VMs may still use it as their gateway, server, or broadcast address`
  );
}

/** Builds the `pool_exhausted` error. Its message begins with the same words as in other products, because their clients match on them. */
function exhausted(
  network: Network,
  { owner, size, isPrefix, pool, strangers, macChoice }: Need,
  now: number,
  region: AllocationRegion | undefined,
): PoolError {
  const cooling = network.cooldown.cooling;
  const isHere = ({ offset }: CoolingSpan) => isIn(region, { first: offset, last: offset });
  const next = cooling > 0n ? network.cooldown.oldest(isHere)?.cooling_until : undefined;
  const hasRoomElsewhere = !pool && region !== undefined && size === 1n && network.free.count > 0n;
  const hasRoom = (findObstacle?: FindObstacle) =>
    size === 1n &&
    pick(network, skipping(network.free, findObstacle), { size, isPrefix }, lowest, region) !== undefined;
  const waiting = addedRangeAdvice(network.reservationIndex.fromGrowth) ?? retiredAdvice(network, size, pool);
  let advice = waiting === undefined ? '' : `: ${waiting}`;
  if (strangers && hasRoom(macChoice?.findObstacle))
    advice = hasRoom((span) => strangers.configured?.find(network, span))
      ? ': unknown devices use the free addresses; see ippool drift list'
      : ': the free addresses are static addresses of guests';
  else if (macChoice && hasRoom())
    advice =
      ': the free addresses have fixed MACs; give the NIC one of those MACs, after taking it from any other NIC that has it';
  else if (hasRoomElsewhere)
    advice = ': the free addresses are in pools that a request must name; set pool, or change the pools';
  const text = `No available IPs in pool${advice}`;
  return new PoolError(
    'pool_exhausted',
    size === 1n ? text : `${text}: no ${isPrefix ? 'prefix' : 'range'} of ${size} addresses is free`,
    {
      network: network.id,
      vrf: network.vrf,
      cidr: network.cidrText,
      ...(pool && { pool: pool.settings.name }),
      ...(owner.vm_id === '' ? {} : { vm_id: owner.vm_id, nic: owner.nic }),
      allocated: countOf(network.allocated),
      ...(cooling > 0n ? { cooling: countOf(cooling) } : {}),
      ...(next === undefined ? {} : { retry_after: Math.max(1, Math.ceil((next - now) / 1000)) }),
    },
  );
}
