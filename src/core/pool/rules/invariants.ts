/*
 * This folder protects the state from invalid commits in two ways. Invariants say whether one event is valid in a state: start with
 * `violation` below, which calls the other `…-invariants.ts` files. They read the state through `PoolView`, so that they also work on an
 * overlay.
 *
 * Claims say which parts of the state a commit depends on, so that concurrent commits can be checked for conflicts: start with
 * `requirementsOf` in claims.ts. Apart from both, consistency.ts checks that a network's in-memory indexes agree with each other.
 */

import { parseAddress } from '../../../base/net/address.ts';
import { parseCidr } from '../../../base/net/cidr.ts';
import { DEFAULT_VRF, isVrfName } from '../../../base/net/vrf.ts';
import { ownerKey, sameOwner } from '../allocation/allocation.ts';
import { findSameId, isAllocationId } from '../allocation/allocation-id.ts';
import type {
  IpAdopted,
  IpAllocated,
  IpReleased,
  IpCooling,
  IpUpdated,
  NetworksReshaped,
  PoolEvent,
} from '../events/events.ts';
import { innerGateway } from '../network/network-shape.ts';
import { Assignable } from '../space/assignable.ts';
import { containerViolation } from './container-invariants.ts';
import { isDeletion } from '../network/deleted.ts';
import type { NetworkView, PoolView } from './pool-view.ts';
import type { AddressSpace } from '../address-space.ts';
import { reshapeViolation } from './reshape-invariants.ts';
import { badRanges, badShape } from './shape-invariants.ts';
import { isContainerEvent } from '../tree/tree.ts';

/**
 * Returns the rule that an event breaks in the current state, as text, or undefined if it breaks none. The gate checks these rules before
 * an event is written, and replay at startup checks them again before it applies the event.
 */
export function violation(pool: AddressSpace, event: PoolEvent): string | undefined {
  return event.type === 'networks_reshaped' ? reshapeViolation(pool, event) : violationIn(pool, event);
}

/** Like {@link violation}, but also works on an overlay, and therefore excludes splits, merges, and moves. */
export function violationIn(pool: PoolView, event: Exclude<PoolEvent, NetworksReshaped>): string | undefined {
  if (event.type === 'network_added') {
    if (pool.find(event.network) ?? pool.tree.find(event.network)) return `network ${event.network} is added twice`;
    const { vrf = DEFAULT_VRF } = event;
    if (!isVrfName(vrf)) return `network ${event.network} has an invalid vrf ${vrf}`;
    return badShape(pool, event.network, vrf, event.cidr, event.gateway, event);
  }
  if (event.type === 'time_told') return undefined;

  const network = pool.find(event.network);
  if (!network) {
    // A snapshot or an import may record the deletion of a network that never existed here.
    if (isDeletion(event) && !pool.tree.find(event.network)) return undefined;
    return isContainerEvent(event) ? containerViolation(pool, event) : `network ${event.network} does not exist`;
  }
  const { vrf = DEFAULT_VRF } = event;
  if (vrf !== network.vrf) return `network ${event.network} belongs to VRF ${network.vrf}, not ${vrf}`;

  switch (event.type) {
    case 'network_updated': {
      const { cidr = network.cidrText, gateway = network.gatewayText } = event;
      if (network.count > 0 && event.subnet_length !== network.assignable.subnets?.length) {
        return `the subnet_length of network ${event.network} changes while it has allocations`;
      }
      return badShape(pool, event.network, vrf, cidr, gateway, event) ?? orphan(network, cidr, gateway);
    }
    case 'network_removed':
      return network.count > 0 ? `network ${event.network} is removed while it has allocations` : undefined;
    case 'reservation_added': {
      if (network.reservations.has(event.reservation)) return `reservation ${event.reservation} is added twice`;
      return badRanges(event.network, network.cidrText, [event.range]);
    }
    case 'reservation_removed':
      return network.reservations.has(event.reservation)
        ? undefined
        : `reservation ${event.reservation} does not exist`;
    case 'container_added':
    case 'container_updated':
    case 'container_removed':
      return `network ${event.network} is not a container`;
    case 'cursor_moved':
      return network.offsetOf(event.ip) === undefined ? `${event.ip} is not in network ${event.network}` : undefined;
    default:
      return badPlace(network, event) ?? (event.type === 'ip_allocated' ? badId(pool, event) : undefined);
  }
}

/** Applies an event, or returns the rule that it breaks. */
export function admit(pool: AddressSpace, event: PoolEvent): string | undefined {
  const contradiction = violation(pool, event);
  if (contradiction === undefined) pool.apply(event);
  return contradiction;
}

function badPlace(
  network: NetworkView,
  event: IpAllocated | IpUpdated | IpAdopted | IpReleased | IpCooling,
): string | undefined {
  const { ip, end_ip, vm_id } = event;
  const who = vm_id === '' ? 'an owner without a VM' : vm_id;
  const offset = network.offsetOf(ip);
  const last = end_ip === undefined ? offset : network.offsetOf(end_ip);
  if (offset === undefined) return `${ip} is not in network ${network.id}`;
  if (last === undefined || last < offset) {
    return `${String(end_ip)} is not an address after ${ip} in network ${network.id}`;
  }

  switch (event.type) {
    case 'ip_remembered': {
      const allocated = event.cooling_until === undefined ? undefined : network.within({ first: offset, last });
      return allocated && `${ip} is cooling while ${network.ipAt(allocated.offset)} is allocated`;
    }
    case 'ip_allocated': {
      const owned = network.within({ first: offset, last });
      if (owned) return `${ip} is allocated to ${who}, but ${network.ipAt(owned.offset)} belongs to ${owned.vm_id}`;
      const other = network.byOwner(event);
      if (other) return `${ip} is allocated to ${who}, which has ${network.ipAt(other.offset)} already`;
      // An excluded address is valid here, because an allocation is kept when its address is excluded later. A delegated prefix may begin
      // with the network address.
      const isHost = network.assignable.isForHosts({ first: offset, last }, event.prefix_length !== undefined);
      return isHost ? undefined : `${ip} is or includes the network, broadcast, or gateway address`;
    }
    default: {
      const owned = network.byOffset(offset);
      const isSamePlace = owned && owned.offset === offset && owned.last === last;
      const owner = event.type === 'ip_adopted' ? event.from : event;
      const isOwner = owned && (sameOwner(owned, owner) || (ownerKey(owned) ?? ownerKey(owner)) === undefined);
      if (!isSamePlace || !isOwner) return `${event.type} of ${ip} for ${who}, which does not have it`;
      const other = event.type === 'ip_adopted' ? network.byOwner(event) : undefined;
      return other && `${ip} is given to ${who}, which has ${network.ipAt(other.offset)} already`;
    }
  }
}

function badId(pool: PoolView, event: IpAllocated): string | undefined {
  const { ip, id } = event;
  if (id !== undefined && !isAllocationId(id)) return `${ip} has an invalid id ${JSON.stringify(id.slice(0, 64))}`;
  const other = findSameId(pool, event);
  return other && `${ip} has the id of ${other.network.ipAt(other.allocation.offset)} in network ${other.network.id}`;
}

/** Describes an allocation or reservation that would have no valid place after a change of the CIDR or the gateway. */
function orphan(network: NetworkView, cidrText: string, gatewayText: string | null | undefined): string | undefined {
  const cidr = parseCidr(cidrText);
  if (!cidr || (cidrText === network.cidrText && gatewayText === network.gatewayText)) return undefined;
  if (cidr.family !== network.cidr.family) return `network ${network.id} cannot become ${cidrText}`;
  const gateway = innerGateway({ cidr, gateway: parseAddress(gatewayText ?? '')?.value });
  const settings = { excluded: [], subnet_length: network.assignable.subnets?.length };
  const assignable = new Assignable(cidr, gateway, settings, [], network.origin);
  const { first, last } = assignable.space;
  for (const reservation of network.reservations.values()) {
    if (reservation.first >= first && reservation.last <= last) continue;
    return `reservation ${reservation.id} would be outside ${cidrText}`;
  }
  // It is enough to check the allocations at both ends and at the gateway, because all others lie between them.
  const at = gateway === undefined ? [] : network.allocations(gateway - network.origin);
  for (const allocations of [network.allocations(), network.allocations(last), network.allocations(last + 1n), at]) {
    for (const { offset, last: end, attributes } of allocations) {
      const isPrefix = attributes.prefix_length !== undefined;
      if (assignable.isForHosts({ first: offset, last: end }, isPrefix)) break;
      return `${network.ipAt(offset)} would be outside ${cidrText}, or be its network, broadcast, or gateway address`;
    }
  }
  return undefined;
}
