import { DEFAULT_VRF } from '../../../../base/net/vrf.ts';
import { spanAt } from '../../../../base/collections/span.ts';
import { PoolError } from '../../../../base/errors.ts';
import { shellWord } from '../../../../base/shell-quote.ts';
import type { Network } from '../../network/network.ts';
import type { Obstacle } from '../../network/obstacles.ts';
import { isOnRequest } from '../../space/assignable.ts';
import { fixedMacAt } from '../fixed-macs.ts';
import { refuseOtherThanSubnet } from '../subnet-length.ts';
import { addressStateAt } from './address-state.ts';
import { demandedAddress } from './demand.ts';
import { demandIn, isInRegion, type Need, regionOf, reservationsOf } from './need.ts';
import { ofFixedMac, reservedAddress } from './own-addresses.ts';
import { ofPin } from './pinned.ts';

/**
 * Returns why a request cannot have the address that it wishes for, or undefined if it can. A wish gets only what a demand would get and
 * ippool could also have chosen. If a demand would fail, the result is its error. An obstacle is returned as it is, because
 * the caller may not be allowed to learn its names.
 */
export function whyNotWished(
  network: Network,
  wish: bigint,
  need: Need,
  now: number,
): string | PoolError | Obstacle | undefined {
  const { owner, mac } = need;
  const isReserved = spanAt(reservationsOf(network, need), wish) !== undefined;
  const reserved = reservedAddress(network, need, now);
  if (reserved !== undefined && !isReserved) return `${network.ipAt(reserved)} is reserved for ${owner.vm_id}`;
  const fixed = reserved ?? ofFixedMac(network, need);
  if (fixed !== undefined && mac && mac === fixedMacAt(network, fixed)) {
    return `the MAC ${mac} belongs to ${network.ipAt(fixed)}`;
  }
  const pinned = fixed === undefined ? ofPin(network, need) : undefined;
  if (pinned !== undefined) return `${network.ipAt(pinned)} is pinned to the NIC's MAC`;
  const ip = network.ipAt(wish);
  try {
    if (network.subnets) refuseOtherThanSubnet(network, network.subnets, { ip });
    demandedAddress(network, ip, { ...need, isForced: true });
  } catch (error) {
    if (error instanceof PoolError) return error;
    throw error;
  }
  const reason = whyNotChosen(network, wish, need, isReserved);
  return typeof reason === 'string' ? `${ip} ${reason}` : reason;
}

function whyNotChosen(
  network: Network,
  offset: bigint,
  need: Need,
  isReserved: boolean,
): string | Obstacle | undefined {
  const { obstacles, applicant, macChoice, owner } = need;
  const span = { first: offset, last: offset };

  if (demandIn(span, need) !== undefined) return 'is demanded by another NIC';
  if (macChoice?.findObstacle(span) !== undefined) {
    return `has the fixed MAC ${fixedMacAt(network, offset) ?? ''}: give the NIC that MAC, or choose another address`;
  }

  const obstacle = obstacles.blocking('wish', span, applicant);
  if (obstacle || isReserved) return obstacle;

  const suspected = obstacles.findAny(span) === undefined ? undefined : obstacles.otherDevice(span, applicant);
  if (suspected) return suspected;

  const vrf = network.vrf === DEFAULT_VRF ? '' : ` --vrf ${shellWord(network.vrf)}`;
  const replace = `ippool vm set ${shellWord(owner.vm_id)} --ip ${network.ipAt(offset)} --replace${vrf}`;
  const howToDemand = `a new VM can demand it with POST /api/v1/allocations. For this one, run: ${replace}`;

  const state = addressStateAt(network, offset, need);
  if (state.kind === 'closed' && isOnRequest(state.cause)) {
    return `is or was a router or server of the network; ${howToDemand}`;
  }
  if (state.kind === 'closed' || state.kind === 'reserved') return `is reserved; ${howToDemand}`;

  if (!isInRegion(regionOf(network, need), span)) {
    const name = network.pools?.at(offset)?.settings.name;
    return name === undefined
      ? 'is outside the default pool'
      : `is in the pool ${name}, which the request does not name`;
  }

  const isKept = state.kind === 'sticky' && network.cooldown.of(owner)?.offset !== offset;
  return isKept ? `is kept for its previous owner; ${howToDemand}` : undefined;
}
