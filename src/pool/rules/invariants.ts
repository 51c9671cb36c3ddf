import { finish, type Steps } from '../../collections/steps.ts';
import { parseAddress } from '../../net/address.ts';
import { parseCidr } from '../../net/cidr.ts';
import { DEFAULT_VRF, isVrfName } from '../../net/vrf.ts';
import { ownerKey, sameOwner } from '../allocation.ts';
import { AllocationIds, findSameId, isAllocationId } from '../allocation-id.ts';
import type { IpAdopted, IpAllocated, IpReleased, IpCooling, IpUpdated, PoolEvent } from '../events.ts';
import { Assignable } from '../space/assignable.ts';
import { containerViolation } from './container-invariants.ts';
import { isDeletion } from '../deleted.ts';
import type { Network } from '../network.ts';
import type { AddressSpace } from '../address-space.ts';
import { reshapeViolation } from './reshape-invariants.ts';
import { badRanges, badShape } from './shape-invariants.ts';
import { isContainerEvent } from '../tree/tree.ts';

/**
 * The rule that an event breaks in the current state, as text; undefined when it breaks none. It is checked before each event
 * of a journal is applied, so that ippool never serves from a journal that contradicts itself.
 */
export function violation(pool: AddressSpace, event: PoolEvent): string | undefined {
  if (event.type === 'network_added') {
    if (pool.find(event.network) ?? pool.tree.find(event.network)) return `network ${event.network} is added twice`;
    const { vrf = DEFAULT_VRF } = event;
    if (!isVrfName(vrf)) return `network ${event.network} has an invalid vrf ${vrf}`;
    return badShape(pool, event.network, vrf, event.cidr, event.gateway, event);
  }
  if (event.type === 'time_told') return undefined;
  const network = pool.find(event.network);
  if (!network) {
    if (isDeletion(event) && !pool.tree.find(event.network)) return undefined; // of a snapshot or an import
    return isContainerEvent(event) ? containerViolation(pool, event) : `network ${event.network} does not exist`;
  }
  const { vrf = DEFAULT_VRF } = event;
  if (vrf !== network.vrf) return `network ${event.network} belongs to VRF ${network.vrf}, not ${vrf}`;
  switch (event.type) {
    case 'network_updated': {
      const { cidr = network.cidrText, gateway = network.gatewayText } = event;
      return badShape(pool, event.network, vrf, cidr, gateway, event) ?? orphan(network, cidr, gateway);
    }
    case 'network_removed':
      return network.count > 0 ? `network ${event.network} is removed while it has allocations` : undefined;
    case 'networks_reshaped':
      return reshapeViolation(pool, event);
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

/** Applies an event unless it contradicts the state; returns the contradiction. */
export function admit(pool: AddressSpace, event: PoolEvent): string | undefined {
  const contradiction = violation(pool, event);
  if (contradiction === undefined) pool.apply(event);
  return contradiction;
}

function badPlace(
  network: Network,
  event: IpAllocated | IpUpdated | IpAdopted | IpReleased | IpCooling,
): string | undefined {
  const { ip, end_ip, vm_id } = event;
  const who = vm_id === '' ? 'an owner without a VM' : vm_id;
  const offset = network.offsetOf(ip);
  const last = end_ip === undefined ? offset : network.offsetOf(end_ip);
  if (offset === undefined) return `${ip} is not in network ${network.id}`;
  if (last === undefined || last < offset)
    return `${String(end_ip)} is not an address after ${ip} in network ${network.id}`;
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
      // Exclusions do not count: an address that is excluded later stays with its owner. A delegated prefix may begin with the
      // network address.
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

function badId(pool: AddressSpace, event: IpAllocated): string | undefined {
  const { ip, id } = event;
  if (id !== undefined && !isAllocationId(id)) return `${ip} has an invalid id ${JSON.stringify(id.slice(0, 64))}`;
  const other = findSameId(pool, event);
  return other && `${ip} has the id of ${other.network.ipAt(other.allocation.offset)} in network ${other.network.id}`;
}

/** An allocation or reservation that would no longer have a valid place. */
function orphan(network: Network, cidrText: string, gatewayText: string | null | undefined): string | undefined {
  const cidr = parseCidr(cidrText);
  if (!cidr || (cidrText === network.cidrText && gatewayText === network.gatewayText)) return undefined;
  if (cidr.family !== network.cidr.family) return `network ${network.id} cannot become ${cidrText}`;
  const gateway = typeof gatewayText === 'string' ? parseAddress(gatewayText)?.value : undefined;
  const assignable = new Assignable(cidr, gateway, { excluded: [] }, [], network.origin);
  const { first, last } = assignable.space;
  for (const reservation of network.reservations.values()) {
    if (reservation.first >= first && reservation.last <= last) continue;
    return `reservation ${reservation.id} would be outside ${cidrText}`;
  }
  // The allocations at both ends and at the gateway are enough: all others are between them.
  const at = gateway === undefined ? [] : network.allocations(gateway - network.origin);
  for (const allocations of [network.allocations(), network.allocations(last), at]) {
    for (const { offset, last: end, attributes } of allocations) {
      const isPrefix = attributes.prefix_length !== undefined;
      if (assignable.isForHosts({ first: offset, last: end }, isPrefix)) break;
      return `${network.ipAt(offset)} would be outside ${cidrText}, or be its network, broadcast, or gateway address`;
    }
  }
  return undefined;
}

/** Events that do not depend on others of the same commit. */
const INDEPENDENT: ReadonlySet<PoolEvent['type']> = new Set([
  'ip_updated',
  'ip_adopted',
  'ip_released',
  'network_updated',
  'network_removed',
  'networks_reshaped',
  'reservation_added',
  'reservation_removed',
]);

/** The cost of checking an event; see {@link Steps}. */
const CHECK = 8;

/** The rule that a batch would break; checked before the commit, for events that do not build on others of the batch. */
export function contradictionOf(pool: AddressSpace, events: readonly PoolEvent[]): string | undefined {
  const [only] = events;
  // The commit of a hook.
  if (events.length === 1 && only?.type === 'ip_allocated' && only.id === undefined && !pool.hasStoredIds)
    return undefined;
  return finish(findContradiction(pool, events));
}

/** As {@link contradictionOf}, in steps. */
export function* findContradiction(pool: AddressSpace, events: readonly PoolEvent[]): Steps<string | undefined> {
  const [added, removed] = [new Set<string>(), new Set<string>()];
  for (const event of events) {
    if (event.type === 'network_added') added.add(event.network);
    if (event.type === 'reservation_removed') removed.add(event.reservation);
    yield 1;
  }
  for (const event of events) {
    yield 1;
    if (!INDEPENDENT.has(event.type) || ('network' in event && added.has(event.network))) continue;
    // Events before it make it valid.
    if (event.type === 'network_removed' && events.length > 1) continue;
    if (event.type === 'reservation_added' && removed.has(event.reservation)) continue;
    const contradiction = violation(pool, event);
    if (contradiction !== undefined) return contradiction;
    yield CHECK;
  }
  const missing = events.length > 1 ? yield* missingNetwork(pool, events) : undefined;
  if (missing !== undefined) return missing;
  const hasStoredIds =
    pool.hasStoredIds || events.some((event) => event.type === 'ip_allocated' && event.id !== undefined);
  return hasStoredIds ? yield* repeatedId(pool, events) : undefined; // derived ids never repeat
}

/** An event in a network that the batch has already removed, or a network that it adds twice. */
function* missingNetwork(pool: AddressSpace, events: readonly PoolEvent[]): Steps<string | undefined> {
  if (!events.some(({ type }) => type === 'network_removed' || type === 'network_added')) return undefined;
  /** Whether a network exists, as far as the batch has changed that. */
  const exists = new Map<string, boolean>();
  for (const event of events) {
    if (event.type === 'time_told' || isContainerEvent(event)) continue;
    const { type, network } = event;
    const isThere = exists.get(network) ?? pool.find(network) !== undefined;
    if (isDeletion(event) && !isThere) continue; // of an import
    if (type === 'network_added' && isThere) return `network ${network} is added twice`;
    if (type !== 'network_added' && !isThere) return `network ${network} does not exist`;
    if (type === 'network_added' || type === 'network_removed') exists.set(network, type === 'network_added');
    yield CHECK;
  }
  return undefined;
}

/** An id that two allocations would have after a batch. */
function* repeatedId(pool: AddressSpace, events: readonly PoolEvent[]): Steps<string | undefined> {
  const ids = new AllocationIds();
  /** Whether an allocation has an id, as far as the batch has changed that. */
  const isTaken = new Map<string, boolean>();
  for (const event of events) {
    if (event.type !== 'ip_allocated' && event.type !== 'ip_released') continue;
    const id = ids.ofEvent(event);
    const isNew = event.type === 'ip_allocated';
    if (isNew && !isAllocationId(id)) return `${event.ip} has an invalid id`;
    if (isNew && (isTaken.get(id) ?? findSameId(pool, event) !== undefined))
      return `${event.ip} has the id ${id}, which another allocation already has`;
    isTaken.set(id, isNew);
    yield CHECK;
  }
  return undefined;
}
