/*
 * This folder chooses the addresses of a new allocation, for every API. It implements the tables under "Which address a request gets" in
 * docs/reference/allocations.md: this file has the order of precedence, and address-state.ts the states of an address.
 * ../../network/obstacles.ts adds what the pool does not store, such as unknown devices.
 */

import { type Span } from '../../../../base/collections/span.ts';
import type { Network } from '../../network/network.ts';
import { amongOffsets, type FindObstacle } from '../../space/skipping.ts';
import { type SearchStrategy } from '../../space/strategy.ts';
import { demandedAddress } from './demand.ts';
import { exhaustedError } from './exhausted.ts';
import { type ChosenOffsets, type Need } from './need.ts';
import { formerAddress, ofFixedMac, previousAddress, reservedAddress } from './own-addresses.ts';
import { ofPin } from './pinned.ts';
import { freeAddress, oldestCooling, oldestSticky } from './unused-addresses.ts';
import { whyNotWished } from './wish.ts';

/** Chooses the addresses for an owner that has none. @throws PoolError `pool_exhausted`, `agents_pending`, and as {@link demandedAddress} */
export function findPlace(network: Network, need: Need, strategy: SearchStrategy, now: number): ChosenOffsets {
  if (need.ip !== undefined) {
    // A repair gets what the VM's next start would get: its previous address, even if that is set aside.
    const previous = need.isRepair ? previousAddress(network, need, now) : undefined;
    const isReturn = previous !== undefined && previous === network.offsetOf(need.ip);
    return offsetsFrom(isReturn ? previous : demandedAddress(network, need.ip, need), need);
  }

  // Any other address, even the owner's previous one, may have gone to a VM that the data lacks.
  const assigned = reservedAddress(network, need, now) ?? ofFixedMac(network, need) ?? ofPin(network, need);
  if (assigned === undefined) need.site?.refuseChoice(network);

  const own = assigned ?? previousAddress(network, need, now);
  const usual =
    placeIfAny(own, need) ??
    unusedPlace(network, need, strategy) ??
    placeIfAny(formerAddress(network, need, now), need);

  // A wish that agrees with the usual choice changes nothing. Any other wish yields to a reservation, but not to the rows below it.
  const { wish } = need;
  if (wish !== undefined && wish !== usual?.offset && whyNotWished(network, wish, need, now) === undefined) {
    return offsetsFrom(wish, need);
  }
  if (!usual) throw exhaustedError(network, need, now);
  return usual;
}

/** Chooses unused addresses. It takes a presumed router's address only if no other is left. */
function unusedPlace(network: Network, need: Need, strategy: SearchStrategy): ChosenOffsets | undefined {
  const { router, demandedByOthers: taken = [] } = need;
  const besideRouter =
    router === undefined ? undefined : unobstructedPlace(network, need, strategy, [...taken, router]);
  return besideRouter ?? unobstructedPlace(network, need, strategy, taken);
}

/** Chooses addresses without any obstacle. If there are none, it accepts those whose obstacles let this request pass. */
function unobstructedPlace(
  network: Network,
  need: Need,
  strategy: SearchStrategy,
  skipped: readonly bigint[],
): ChosenOffsets | undefined {
  const { obstacles, applicant } = need;
  const findSkipped = amongOffsets(skipped);
  if (obstacles.isEmpty) return unusedAround(network, need, strategy, findSkipped);

  const around = (findObstacle: FindObstacle) =>
    unusedAround(network, need, strategy, (span) => findSkipped?.(span) ?? findObstacle(span));
  return (
    around((span) => obstacles.findAny(span)) ?? around((span) => obstacles.blocking('choice', span, applicant)?.offset)
  );
}

/** Chooses addresses that are free or may be reused, except where `findOther` finds something. */
function unusedAround(
  network: Network,
  need: Need,
  strategy: SearchStrategy,
  findOther: FindObstacle | undefined,
): ChosenOffsets | undefined {
  const { macChoice } = need;
  const avoid = macChoice ? (span: Span) => macChoice.findObstacle(span) ?? findOther?.(span) : findOther;
  const free = freeAddress(network, need, strategy, avoid);
  if (free !== undefined) return { offset: free, last: free + need.size - 1n, requested: false };
  return placeIfAny(oldestSticky(network, need, strategy, avoid) ?? oldestCooling(network, need, avoid), need);
}

function placeIfAny(offset: bigint | undefined, need: Need): ChosenOffsets | undefined {
  return offset === undefined ? undefined : offsetsFrom(offset, need);
}

function offsetsFrom(offset: bigint, { size }: Need): ChosenOffsets {
  return { offset, last: offset + size - 1n, requested: true };
}
