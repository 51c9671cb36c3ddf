import { PoolError } from '../../../../base/errors.ts';
import { countOf } from '../../../../base/net/count.ts';
import { OBSTACLE_KINDS, obstacleLimitOf } from '../../../../base/obstacle-kinds.ts';
import type { Network } from '../../network/network.ts';
import { explainObstacle, type Obstacle, obstacleDetailsOf } from '../../network/obstacles.ts';
import { addedRangeAdvice } from '../../reservation/growth.ts';
import type { CoolingSpan } from '../../space/cooling-span.ts';
import type { NetworkPool } from '../../space/network-pools.ts';
import { type FindObstacle, skipping } from '../../space/skipping.ts';
import { lowest } from '../../space/strategy.ts';
import { occupantOf } from './address-state.ts';
import { isInRegion, type Need } from './need.ts';
import { pickFree } from './unused-addresses.ts';

/** What keeps the free addresses of a network from a request. */
interface Cause {
  readonly advice: string;
  readonly obstacle?: Obstacle;
}

/** Builds the `pool_exhausted` error. Its message begins with the same words as in other products, because their clients match on them. */
export function exhaustedError(network: Network, need: Need, now: number): PoolError {
  const { owner, size, isPrefix, pool } = need;
  const cooling = network.cooldown.cooling;
  const next = firstCooldownEnd(network, pool);

  const cause = causeOf(network, need);
  const advice =
    cause?.advice ?? addedRangeAdvice(network.reservationIndex.fromGrowth) ?? retiredAdvice(network, size, pool);
  const text = `No available IPs in pool${advice === undefined ? '' : `: ${advice}`}`;

  return new PoolError(
    'pool_exhausted',
    size === 1n ? text : `${text}: no ${isPrefix ? 'prefix' : 'range'} of ${size} addresses is free`,
    {
      network: network.id,
      vrf: network.vrf,
      cidr: network.cidrText,
      ...(pool && { pool: pool.settings.name }),
      ...(owner.vm_id === '' ? {} : { vm_id: owner.vm_id, nic: owner.nic }),
      ...(cause?.obstacle && obstacleDetailsOf(cause.obstacle)),
      allocated: countOf(network.allocated),
      ...(network.assignable.size === 0n && network.reservations.size > 0 && { is_reserved: true }),
      ...(cooling > 0n ? { cooling: countOf(cooling) } : {}),
      ...(next === undefined ? {} : { retry_after: Math.max(1, Math.ceil((next - now) / 1000)) }),
    },
  );
}

/** Returns when the first cool-down ends in the region of a request, in milliseconds since 1970. */
export function firstCooldownEnd(
  network: Network,
  pool: NetworkPool | undefined,
  counts?: (cooling: CoolingSpan) => boolean,
): number | undefined {
  const region = pool ?? network.pools?.usual;
  const isHere = (cooling: CoolingSpan) =>
    isInRegion(region, { first: cooling.offset, last: cooling.offset }) && (counts?.(cooling) ?? true);
  return network.cooldown.cooling > 0n ? network.cooldown.oldest(isHere)?.cooling_until : undefined;
}

/** Returns undefined if no address is free. Call it only if the request has failed, because it visits the free addresses one by one. */
function causeOf(network: Network, need: Need): Cause | undefined {
  const { size, pool, obstacles, applicant, macChoice } = need;
  if (size !== 1n) return undefined;

  const firstFree = (findObstacle: FindObstacle | undefined) =>
    pickFree(network, skipping(network.free, findObstacle), need, lowest);

  // The search ends at the first obstacle that has a remedy. One that a user cannot remove is the last thing to blame.
  const passed: Obstacle[] = [];
  firstFree((span) => {
    const fixed = macChoice?.findObstacle(span);
    const found = fixed === undefined ? obstacles.blocking('choice', span, applicant) : undefined;
    if (!found) return fixed;

    passed.push(found);
    return OBSTACLE_KINDS[found.kind].remedy ? undefined : found.offset;
  });
  const removable = passed.findLast(({ kind }) => obstacleLimitOf(kind) !== undefined);

  if (!removable && macChoice && firstFree(({ first }) => obstacles.withholding(first)?.offset) !== undefined) {
    return {
      advice:
        'the free addresses have fixed MACs; give the NIC one of those MACs, after taking it from any other NIC that has it',
    };
  }

  const obstacle = removable ?? passed[0];
  if (obstacle) return { advice: explainObstacle(network, obstacle), obstacle };

  return !pool && network.pools && network.free.count > 0n
    ? { advice: 'the free addresses are in pools that a request must name; set pool, or change the pools' }
    : undefined;
}

function retiredAdvice(network: Network, size: bigint, pool: NetworkPool | undefined): string | undefined {
  if (size > 1n) return undefined;
  const spare = network.retired.find(({ ip }) => {
    const first = network.offsetOf(ip);
    if (first === undefined || network.assignable.unassignableAt(first) !== 'retired') return false;
    return isInRegion(pool, { first, last: first }) && !occupantOf(network, { first, last: first });
  });
  return (
    spare &&
    `${spare.ip} is allocated only on request, because older VMs may still use it as their gateway, server, or broadcast address`
  );
}
