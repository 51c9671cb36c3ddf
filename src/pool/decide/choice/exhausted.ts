import { PoolError } from '../../../errors.ts';
import { countOf } from '../../../net/count.ts';
import type { Network } from '../../network/network.ts';
import { unpinCommand } from '../../network/pins.ts';
import { addedRangeAdvice } from '../../reservation/growth.ts';
import type { CoolingSpan } from '../../space/cooling-span.ts';
import type { NetworkPool } from '../../space/network-pools.ts';
import { type FindObstacle, skipping } from '../../space/skipping.ts';
import { lowest } from '../../space/strategy.ts';
import { occupantOf } from './address-state.ts';
import { isInRegion, type Need, regionOf } from './need.ts';
import { pickFree } from './unused-addresses.ts';

/** Builds the `pool_exhausted` error. Its message begins with the same words as in other products, because their clients match on them. */
export function exhaustedError(network: Network, need: Need, now: number): PoolError {
  const { owner, size, isPrefix, pool, strangers, macChoice } = need;
  const region = regionOf(network, need);
  const cooling = network.cooldown.cooling;
  const isHere = ({ offset }: CoolingSpan) => isInRegion(region, { first: offset, last: offset });
  const next = cooling > 0n ? network.cooldown.oldest(isHere)?.cooling_until : undefined;
  const hasRoomElsewhere = !pool && region !== undefined && size === 1n && network.free.count > 0n;
  const hasRoom = (findObstacle?: FindObstacle) =>
    size === 1n && pickFree(network, skipping(network.free, findObstacle), need, lowest) !== undefined;
  const waiting = addedRangeAdvice(network.reservationIndex.fromGrowth) ?? retiredAdvice(network, size, pool);
  let advice = waiting === undefined ? '' : `: ${waiting}`;
  if (strangers && hasRoom(macChoice?.findObstacle))
    advice =
      pinAdvice(network, need) ??
      (hasRoom((span) => strangers.configured?.find(network, span))
        ? ': unknown devices use the free addresses; see ippool drift list'
        : ': the free addresses are static addresses of guests');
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

/** Call it only if every free address has an obstacle, because it visits them one by one. */
function pinAdvice(network: Network, need: Need): string | undefined {
  const pinAt = (offset: bigint) => need.strangers?.pins?.at(network, offset)[0];
  const pinned = skipping(network.free, ({ first }) => (pinAt(first) ? undefined : first));
  const offset = pickFree(network, pinned, need, lowest);
  const pin = offset === undefined ? undefined : pinAt(offset);
  return (
    pin &&
    `: free addresses are pinned by static hosts of dnsmasq on ${pin.host}. There, ippool doctor lists the unused ones; remove each with: ${unpinCommand('ADDRESS')}`
  );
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
