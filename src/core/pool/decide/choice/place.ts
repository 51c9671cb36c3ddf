/*
 * This folder chooses the addresses of a new allocation, for every API. It implements the tables under "Which address a request gets" in
 * docs/reference/allocations.md: this file has the order of precedence, and address-state.ts the states of an address.
 * ../../network/obstacles.ts adds what the pool does not store, such as unknown devices.
 */

import type { Network } from '../../network/network.ts';
import { amongOffsets, either, type FindObstacle } from '../../space/skipping.ts';
import { type SearchStrategy } from '../../space/strategy.ts';
import { demandedAddress } from './demand.ts';
import { exhaustedError } from './exhausted.ts';
import { skipLostChoices } from './lost-choices.ts';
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
    unusedPlace(network, need, strategy, now) ??
    placeIfAny(formerAddress(network, need, now), need);

  // A wish that agrees with the usual choice changes nothing. Any other wish yields to a reservation, but not to the rows below it.
  const { wish } = need;
  if (wish !== undefined && wish !== usual?.offset && whyNotWished(network, wish, need, now) === undefined) {
    return offsetsFrom(wish, need);
  }
  if (!usual) throw exhaustedError(network, need, now);
  return usual;
}

/**
 * Chooses unused addresses. Each attempt gives up one precaution: against the choices that may have been lost, then against the obstacles
 * that let this request pass, and last against a presumed router.
 */
function unusedPlace(network: Network, need: Need, strategy: SearchStrategy, now: number): ChosenOffsets | undefined {
  const { router, obstacles, applicant, demandedByOthers: taken = [] } = need;
  const findLost = skipLostChoices(network, need, now);
  const findAny: FindObstacle | undefined = obstacles.isEmpty ? undefined : (span) => obstacles.findAny(span);
  const findBlocking: FindObstacle = (span) => obstacles.blocking('choice', span, applicant)?.offset;

  const beside = (skipped: readonly bigint[]) => {
    const around = (find?: FindObstacle) => unusedAround(network, need, strategy, either(amongOffsets(skipped), find));
    return (findLost && around(either(findLost, findAny))) ?? around(findAny) ?? (findAny && around(findBlocking));
  };
  return (router === undefined ? undefined : beside([...taken, router])) ?? beside(taken);
}

/** Chooses addresses that are free or may be reused, except where `findOther` finds something. */
function unusedAround(
  network: Network,
  need: Need,
  strategy: SearchStrategy,
  findOther: FindObstacle | undefined,
): ChosenOffsets | undefined {
  const { macChoice } = need;
  const avoid = either(macChoice && ((span) => macChoice.findObstacle(span)), findOther);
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
