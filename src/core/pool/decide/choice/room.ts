// Decides whether a network or a pool is full. Everything that says "full" asks here, so that it agrees with what a request gets.
import type { Steps } from '../../../../base/collections/steps.ts';
import type { AddressSpace } from '../../address-space.ts';
import type { Network } from '../../network/network.ts';
import type { Strangers } from '../../network/strangers.ts';
import { isAddedRange } from '../../reservation/growth.ts';
import { NetworkPool } from '../../space/network-pools.ts';
import type { FindObstacle } from '../../space/skipping.ts';
import { lowest } from '../../space/strategy.ts';
import type { Amount } from '../../table/amount.ts';
import { needOf } from '../allocate.ts';
import { firstCooldownEnd, type Obstacle, obstacleTo } from './exhausted.ts';
import { type Need, regionOf } from './need.ts';
import { unusedAround } from './place.ts';

/** Why a new VM gets no address. With `taken`, every address is allocated, reserved, or excluded. */
export type Exhaustion =
  | Obstacle
  | { readonly cause: 'quota'; readonly pool: string | undefined }
  | { readonly cause: 'cooldown'; readonly until: number }
  | { readonly cause: 'added_range' | 'taken' };

const NEW_OWNER = { owner: { vm_id: '', nic: '' }, attributes: {} } as const;
/** The cost of looking for a device at one address, in the units of {@link Steps}. */
const LOOKUP = 8;

/**
 * Returns why a request of a new VM for any one address would fail, or undefined if it would succeed. It changes nothing, and disregards
 * the status of the network.
 *
 * @param pool the name of the pool that the request asks for, if any
 */
export function* exhaustionIn(
  space: AddressSpace,
  network: Network,
  strangers: Strangers | undefined,
  pool?: string,
): Steps<Exhaustion | undefined> {
  const need = needOf(space, network, pool === undefined ? NEW_OWNER : { ...NEW_OWNER, pool }, strangers, 1n);
  const region = regionOf(network, need);
  if (!(yield* hasRoom(network, need))) return causeIn(network, need);
  if (isAtQuota(network)) return { cause: 'quota', pool: undefined };
  return region instanceof NetworkPool && isAtQuota(region)
    ? { cause: 'quota', pool: region.settings.name }
    : undefined;
}

/** Whether a network or a pool has as many addresses as its quota allows. */
export function isAtQuota(part: { settings: { readonly max_addresses?: number }; amount: Readonly<Amount> }): boolean {
  return part.amount.addresses >= (part.settings.max_addresses ?? Infinity);
}

/** The allocator has the last word. It cannot pause, so the costly search for devices is done in steps first, and remembered. */
function* hasRoom(network: Network, need: Need): Steps<boolean> {
  const { strangers } = need;
  const withheld = new Set<bigint>();
  const findWithheld: FindObstacle = (span) => {
    if (!withheld.has(span.first) && strangers?.findWithheld(network, span, undefined) === undefined) return undefined;
    withheld.add(span.first);
    return span.first;
  };
  return (
    (yield* hasFree(network, need, (span) => strangers?.findSuspected(network, span))) ||
    (yield* hasFree(network, need, findWithheld)) ||
    unusedAround(network, need, lowest, findWithheld) !== undefined
  );
}

/** Looks for a free address that nothing stands against, without building the set of free addresses of an unused network. */
function* hasFree(network: Network, need: Need, findStranger: FindObstacle): Steps<boolean> {
  const { freeSpace, assignable } = network;
  for (const { first, last } of regionOf(network, need)?.spans ?? [assignable.space]) {
    for (let at = freeSpace.next(first); at !== undefined && at <= last;) {
      const span = { first: at, last: at };
      const obstacle = need.macChoice?.findObstacle(span) ?? findStranger(span);
      if (obstacle === undefined) return true;
      yield LOOKUP;
      at = freeSpace.next(obstacle + 1n);
    }
  }
  return false;
}

function causeIn(network: Network, need: Need): Exhaustion {
  const obstacle = obstacleTo(network, need);
  if (obstacle && obstacle.cause !== 'pools') return obstacle;
  if (network.reservationIndex.fromGrowth.some(isAddedRange)) return { cause: 'added_range' };
  const until = firstCooldownEnd(
    network,
    need,
    ({ offset }) => network.assignable.unassignableAt(offset) === undefined,
  );
  return until === undefined ? (obstacle ?? { cause: 'taken' }) : { cause: 'cooldown', until };
}
