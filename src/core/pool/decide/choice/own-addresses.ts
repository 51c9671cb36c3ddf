// The addresses to which an owner has a claim before others.
import { clipSpans, type Span, spanAt } from '../../../../base/collections/span.ts';
import { ownerKey } from '../../allocation/allocation.ts';
import type { Network } from '../../network/network.ts';
import { isForNobody, letsReturn, type ReservedSpan } from '../../reservation/reservation.ts';
import type { CoolingSpan } from '../../space/cooling-span.ts';
import { coolingAt } from '../../space/network-pools.ts';
import { type FindObstacle } from '../../space/skipping.ts';
import { obstacleToRecording, recordsOutsideRanges } from '../outside-ranges.ts';
import { occupantOf } from './address-state.ts';
import { assignableFor, demandIn, isInRegion, type Need, regionOf, reservationsOf, spanFrom } from './need.ts';

/** How far a release may be dated ahead of this node's clock. */
const CLOCK_SLACK_MS = 5000;

/** Returns an available offset that is reserved or held for the NIC, or else one that is reserved for any NIC of its VM. */
export function reservedAddress(network: Network, need: Need, now: number): bigint | undefined {
  const all = reservationsOf(network, need);
  if (all.length === 0) return undefined;
  const wanted = all.filter((span) => !isReplaced(span));
  const ofNic = wanted.filter(({ reservation }) => reservation.owner?.nic === need.owner.nic);
  const ofVm = wanted.filter((span) => !ofNic.includes(span));
  const otherMac = need.macChoice?.findObstacle;
  return (
    availableIn(network, ofNic, need, now, otherMac) ??
    // If the NIC's own addresses all have other fixed MACs, the request is refused. Those of the VM are left for its other NICs.
    availableIn(network, ofNic, need, now) ??
    availableIn(network, ofVm, need, now, otherMac)
  );
}

/** Returns the address that the owner had before a user replaced it, if that is still reserved for it. */
export function formerAddress(network: Network, need: Need, now: number): bigint | undefined {
  const all = reservationsOf(network, need).filter(isReplaced);
  return availableIn(network, all, need, now, need.macChoice?.findObstacle) ?? availableIn(network, all, need, now);
}

const isReplaced = ({ reservation }: ReservedSpan): boolean => reservation.kind === 'former_address';

/** Returns the address whose fixed MAC is the NIC's MAC, if it is available. Like a reserved address, it may be in any pool. */
export function ofFixedMac(network: Network, need: Need): bigint | undefined {
  const own = need.macChoice?.own;
  return own !== undefined && isInRegion(need.pool, spanFrom(own, need)) && isAvailable(network, own, need)
    ? own
    : undefined;
}

/** Returns the address that the owner has released last, if it may have that back. */
export function previousAddress(network: Network, need: Need, now: number): bigint | undefined {
  const previous = previousOf(network, need, now);
  if (previous === undefined) return previousSetAside(network, need, now);
  // If the owner has a former address, a user chose `previous` as the replacement. So accept it outside the default pool too.
  const region = reservationsOf(network, need).some(isReplaced) ? need.pool : regionOf(network, need);
  const isWelcome = isInRegion(region, spanFrom(previous, need)) && !isLost(need, previous);
  return isWelcome ? previous : previousSetAside(network, need, now);
}

/** Whether an owner should not get its previous address back, because the address now has another fixed MAC, or an obstacle. */
function isLost(need: Need, previous: bigint): boolean {
  const { obstacles, applicant, macChoice } = need;
  const span = spanFrom(previous, need);
  return (macChoice?.findObstacle(span) ?? obstacles.blocking('previous', span, applicant)) !== undefined;
}

/**
 * Returns the owner's previous address if it is set aside, and is still sticky, cooling, or held. A router may have leased that address to
 * someone else in the meantime, so it is not returned if any other device was seen there.
 */
function previousSetAside(network: Network, need: Need, now: number): bigint | undefined {
  const { owner, size, isPrefix, pool, obstacles, applicant } = need;
  const { settings, assignable, reservations } = network;
  if ((settings.ranges ?? settings.pools) === undefined && reservations.size === 0) return undefined;
  if (size !== 1n || isPrefix) return undefined;
  const released = returnableTo(network, need, now);
  const offset =
    released?.offset ?? assignable.reservedFor(owner).find(({ reservation }) => reservation.kind === 'hold')?.first;
  if (offset === undefined) return undefined;
  const cause = assignable.unassignableAt(offset);
  const isSetAside =
    typeof cause === 'object' ? isForNobody(cause) : cause === 'outside the ranges' && recordsOutsideRanges(network);
  const span = { first: offset, last: offset };
  if (!isSetAside || !isInRegion(pool, span) || endOfClaim(network, span, need) !== undefined) return undefined;
  if (isLost(need, offset) || obstacles.otherDevice(span, applicant)) return undefined;
  const reservation = assignable.reservedAt(offset)?.reservation;
  const inReservation = reservation && released && letsReturn(reservation, releaseTimeOf(network, released, now));
  return obstacleToRecording(network, span, { ...need, inReservation }) === undefined ? offset : undefined;
}

/**
 * Infers when addresses were released, because a snapshot stores only when their periods end. Returns 0 if that time would lie in the
 * future, which means that the network's period has been shortened since.
 */
function releaseTimeOf(network: Network, { offset, cooling_until, sticky_until }: CoolingSpan, now: number): number {
  const { cooldown_seconds, sticky_seconds } = coolingAt(network, offset);
  const time = sticky_until > 0 ? sticky_until - sticky_seconds * 1000 : cooling_until - cooldown_seconds * 1000;
  return time <= now + CLOCK_SLACK_MS ? time : 0;
}

/** Returns an available offset in reserved spans: the owner's previous address, or else the lowest. */
function availableIn(
  network: Network,
  spans: readonly Span[],
  need: Need,
  now: number,
  findObstacle?: FindObstacle,
): bigint | undefined {
  const { size, isPrefix, pool } = need;
  const inPool = pool ? spans.flatMap((each) => [...clipSpans([each], pool.first, pool.last)]) : spans;
  const previous = previousOf(network, need, now);
  if (previous !== undefined && spanAt(inPool, previous) && findObstacle?.(spanFrom(previous, need)) === undefined) {
    return previous;
  }
  const assignable = assignableFor(network, need);
  const align = (offset: bigint) => (isPrefix ? offset + ((size - ((network.origin + offset) % size)) % size) : offset);
  for (const { first, last } of inPool) {
    for (let at = align(first); at + size - 1n <= last;) {
      const span = spanFrom(at, need);
      const obstacle =
        assignable.firstUnassignable(span, isPrefix) ?? endOfClaim(network, span, need) ?? findObstacle?.(span);
      if (obstacle === undefined) return at;
      const next = assignable.nextAssignable(obstacle + 1n);
      if (next === undefined) break;
      at = align(next);
    }
  }
  return undefined;
}

/**
 * Returns the last offset of whatever has or demands an address of the span. A search continues after that offset, instead of trying each
 * address, because the obstacle may be a whole delegated prefix.
 */
function endOfClaim(network: Network, span: Span, need: Need): bigint | undefined {
  return occupantOf(network, span, need)?.last ?? demandIn(span, need);
}

function isAvailable(network: Network, offset: bigint, need: Need): boolean {
  const span = spanFrom(offset, need);
  return (
    (assignableFor(network, need).firstUnassignable(span, need.isPrefix) ?? endOfClaim(network, span, need)) ===
    undefined
  );
}

/** The previous address of this owner, if it is still available. */
function previousOf(network: Network, need: Need, now: number): bigint | undefined {
  const offset = returnableTo(network, need, now)?.offset;
  return offset !== undefined && isAvailable(network, offset, need) ? offset : undefined;
}

/** Returns the owner's previous addresses if they are still cooling or sticky, and have the requested size. */
function returnableTo(network: Network, { owner, size, isPrefix }: Need, now: number): CoolingSpan | undefined {
  const cooling = ownerKey(owner) === undefined ? undefined : network.cooldown.of(owner);
  if (!cooling || cooling.last - cooling.offset + 1n !== size) return undefined;
  const { offset, cooling_until, sticky_until } = cooling;
  if (isPrefix && (network.origin + offset) % size !== 0n) return undefined;
  return sticky_until > now || (cooling_until > now && network.cooldown.at(offset) === cooling) ? cooling : undefined;
}
