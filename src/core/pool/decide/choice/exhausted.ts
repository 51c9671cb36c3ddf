import { PoolError } from '../../../../base/errors.ts';
import { countOf } from '../../../../base/net/count.ts';
import type { Network } from '../../network/network.ts';
import { type Pin, unpinCommand } from '../../network/pins.ts';
import { addedRangeAdvice } from '../../reservation/growth.ts';
import type { CoolingSpan } from '../../space/cooling-span.ts';
import type { NetworkPool } from '../../space/network-pools.ts';
import { amongOffsets, type FindObstacle, skipping } from '../../space/skipping.ts';
import { lowest } from '../../space/strategy.ts';
import { occupantOf } from './address-state.ts';
import { isInRegion, type Need } from './need.ts';
import { pickFree } from './unused-addresses.ts';

/** What keeps the free addresses of a network from a request. */
interface Obstacle {
  readonly advice: string;
  readonly pin?: Pin;
}

/** Builds the `pool_exhausted` error. Its message begins with the same words as in other products, because their clients match on them. */
export function exhaustedError(network: Network, need: Need, now: number): PoolError {
  const { owner, size, isPrefix, pool } = need;
  const cooling = network.cooldown.cooling;
  const next = firstCooldownEnd(network, pool);

  const obstacle = obstacleTo(network, need);
  const advice =
    obstacle?.advice ?? addedRangeAdvice(network.reservationIndex.fromGrowth) ?? retiredAdvice(network, size, pool);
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
      ...(obstacle?.pin && { hosts: [obstacle.pin.host] }),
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
function obstacleTo(network: Network, need: Need): Obstacle | undefined {
  const { size, pool, strangers, macChoice } = need;
  if (size !== 1n) return undefined;
  const free = skipping(network.free, amongOffsets(need.serverOffsets ?? []));
  const firstFree = (findObstacle?: FindObstacle) => pickFree(network, skipping(free, findObstacle), need, lowest);

  if (strangers && firstFree(macChoice?.findObstacle) !== undefined) {
    const pinAt = (offset: bigint | undefined) =>
      offset === undefined ? undefined : strangers.pins?.at(network, offset)[0];
    const pin = pinAt(firstFree(({ first }) => (pinAt(first) ? undefined : first)));
    if (pin) {
      const advice = `free addresses are pinned by static hosts of dnsmasq on ${pin.host}. There, ippool doctor lists the unused ones; remove each with: ${unpinCommand('ADDRESS')}`;
      return { advice, pin };
    }

    const isStatic = firstFree((span) => strangers.configured?.find(network, span)) === undefined;
    if (isStatic) return { advice: 'the free addresses are static addresses of guests' };
    return { advice: 'unknown devices use the free addresses; see ippool drift list' };
  }

  if (macChoice && firstFree() !== undefined) {
    return {
      advice:
        'the free addresses have fixed MACs; give the NIC one of those MACs, after taking it from any other NIC that has it',
    };
  }

  const own = pickFree(network, network.free, need, lowest);
  if (own !== undefined && need.serverOffsets?.includes(own)) {
    return { advice: `${network.ipAt(own)} is not allocated, but the machine that runs ippool has that address` };
  }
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
