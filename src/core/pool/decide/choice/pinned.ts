import { PoolError } from '../../../../base/errors.ts';
import type { Network } from '../../network/network.ts';
import { heldForVm } from './address-state.ts';
import { demandedAddress } from './demand.ts';
import { demandIn, type Need, spanFrom } from './need.ts';

/**
 * Returns the address that a hypervisor has pinned to the NIC's MAC, if a demand would get it and no other device uses it. It may lie
 * outside the ranges, where administrators usually put static hosts.
 */
export function ofPin(network: Network, need: Need): bigint | undefined {
  const { site, obstacles, applicant, mac, macChoice, size, isPrefix, isFloating } = need;
  if (!site || !mac || size !== 1n || isPrefix || isFloating) return undefined;
  return site.pins.of(network, mac).find(({ offset, ip }) => {
    const span = spanFrom(offset, need);
    const obstacle =
      obstacles.blocking('wish', span, applicant) ??
      macChoice?.findObstacle(span) ??
      demandIn(span, need) ??
      heldForVm(network, offset, need);
    return obstacle === undefined && canDemand(network, ip, { ...need, outsideRanges: true });
  })?.offset;
}

function canDemand(network: Network, ip: string, need: Need): boolean {
  try {
    demandedAddress(network, ip, need);
    return true;
  } catch (error) {
    if (error instanceof PoolError) return false;
    throw error;
  }
}
