import type { AddressSpace } from '../address-space.ts';
import { attributesOf, ownerOf } from '../allocation/allocation.ts';
import { findSameId, isAllocationId } from '../allocation/allocation-id.ts';
import { decideRelease } from '../decide/release.ts';
import type { IpAdopted, IpAllocated, IpReleased, IpUpdated, Origin, PoolEvent } from '../events/events.ts';
import type { LocatedAllocation } from '../allocation/located-allocation.ts';
import type { Network } from '../network/network.ts';

// How a repair handles the pool's events when records around them have been lost; see ../../store/reducers.ts.

/**
 * Makes an event valid again after earlier records were lost. Returns the events that those records must have contained, followed by
 * `event` itself, or an empty list if no events can make it valid.
 */
export function overrule(pool: AddressSpace, event: PoolEvent): PoolEvent[] {
  const network = 'network' in event ? pool.find(event.network) : undefined;
  if (!network || !('network' in event) || event.vrf !== network.vrfField?.vrf) return [];
  switch (event.type) {
    case 'network_removed': {
      const left = [...network.allocations()];
      return [...left.flatMap((each) => decideRelease(network, each, 'network_removed', originOf(event))), event];
    }
    case 'ip_allocated':
      return allocating(pool, network, event);
    case 'ip_updated':
    case 'ip_released':
    case 'ip_adopted': {
      const newOwners = event.type === 'ip_adopted' ? network.byOwner(event) : undefined;
      const before = allocating(
        pool,
        network,
        allocationBefore(event),
        newOwners && { network, allocation: newOwners },
      );
      return before.length === 0 ? [] : [...before, event];
    }
    default:
      return [];
  }
}

/**
 * Repairs a commit that has lost records, so that a network is deleted either together with its allocations or not at all. If the removal
 * event is lost, the releases before it are dropped. If it survives, it is given the number of allocations, so that a restore notices any
 * that are missing.
 */
export function ofBrokenCommit(pool: AddressSpace, events: readonly PoolEvent[]): (PoolEvent | undefined)[] {
  const removed = new Set(events.flatMap((event) => (event.type === 'network_removed' ? [event.network] : [])));
  return events.map((event) => {
    if (event.type === 'ip_released' && event.reason === 'network_removed') {
      return removed.has(event.network) ? event : undefined;
    }
    if (event.type !== 'network_removed' || !event.kept || event.kept.allocations !== undefined) return event;
    const network = pool.find(event.network);
    return network ? { ...event, kept: { ...event.kept, allocations: network.count } } : event;
  });
}

/**
 * Returns the releases of all allocations that conflict with `event`, followed by `event`. Returns an empty list if its addresses or ID
 * are invalid.
 */
function allocating(pool: AddressSpace, network: Network, event: IpAllocated, also?: LocatedAllocation): PoolEvent[] {
  const first = network.offsetOf(event.ip);
  const last = network.offsetOf(event.end_ip ?? event.ip);
  if (first === undefined || last === undefined || last < first) return [];
  if (!network.assignable.isForHosts({ first, last }, event.prefix_length !== undefined)) return [];
  if (event.id !== undefined && !isAllocationId(event.id)) return [];
  const here = [...network.touching([{ first, last }]), network.byOwner(event)];
  const inTheWay = [...here.map((allocation) => allocation && { network, allocation }), findSameId(pool, event), also];
  const byPlace = new Map(
    inTheWay.flatMap((each) => (each ? [[`${each.network.id} ${each.allocation.offset}`, each]] : [])),
  );
  const origin = originOf(event);
  return [
    ...[...byPlace.values()].flatMap((each) => decideRelease(each.network, each.allocation, 'released', origin)),
    event,
  ];
}

/** Reconstructs the event that created the allocation which `event` changes. This works because `event` carries all attributes. */
function allocationBefore(event: IpUpdated | IpReleased | IpAdopted): IpAllocated {
  const { network, vrf, ip, end_ip, id, at, allocated_at = at } = event;
  return {
    type: 'ip_allocated',
    network,
    ...(vrf !== undefined && { vrf }),
    ip,
    ...(end_ip !== undefined && { end_ip }),
    ...(id !== undefined && { id }),
    ...ownerOf(event.type === 'ip_adopted' ? event.from : event),
    ...attributesOf(event),
    allocated_at,
    requested: true,
    ...originOf(event),
  };
}

function originOf({ at, actor, request_id }: Origin): Origin {
  return { at, actor, request_id };
}
