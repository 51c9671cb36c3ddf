import { PoolError } from '../../../base/errors.ts';
import type { AddressFilter } from '../../../base/net/placement.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import { sidesOf } from '../../../core/pool/events/adoption.ts';
import type { IpAllocated, IpReleased } from '../../../core/pool/events/events.ts';
import { isPoolEvent } from '../../../core/pool/reducer.ts';
import type { DomainEvent } from '../../../core/store/reducers.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';

/** The time during which an owner had an address in one VRF. The tenures of an address in a VRF never overlap. */
export interface Tenure {
  readonly network: string;
  readonly vrf: string;
  readonly ip: string;
  readonly end_ip: string | undefined;
  readonly vm_id: string;
  readonly nic: string;
  readonly hostname: string | undefined;
  readonly mac: string | undefined;
  /** The hypervisor that the VM was last on. */
  readonly host: string | undefined;
  /** Milliseconds since 1970. */
  readonly from: number;
  /** When the tenure ended, or undefined if the owner still has the address. */
  readonly until: number | undefined;
  readonly reason: string | undefined;
  /** The actor who allocated the address. Undefined if the allocation is older than the history. */
  readonly allocated_by: string | undefined;
  readonly released_by: string | undefined;
}

/** Selects the tenures of an address or of a VM. */
export interface HistoryFilter extends AddressFilter {
  readonly ip?: string | undefined;
  readonly vrf?: string | undefined;
  readonly vmId?: string | undefined;
  /** Only those that overlap this period, which includes both of its ends; milliseconds since 1970. */
  readonly at?: { readonly first: number; readonly last: number } | undefined;
}

/** An allocation without a release in the history. If its lease has ended but is not yet released, `until` is the time of the expiry. */
export interface Current extends LocatedAllocation {
  readonly until: number | undefined;
}

/** When an allocation ended; milliseconds since 1970. A lease ends at its expiry, even if its release is committed later. */
export function releaseTimeOf({ at, reason, expires_at = at }: IpReleased): number {
  return reason === 'expired' ? Math.min(at, expires_at) : at;
}

/** The events that begin or end a tenure. */
export const BOUNDARY_EVENTS = ['ip_allocated', 'ip_adopted', 'ip_released', 'networks_reshaped'] as const;

/** Returns the allocation that begins with an event, and the allocation that ends with it. An adoption has both. */
export function boundsOf(event: DomainEvent): { readonly began?: IpAllocated; readonly end?: IpReleased } {
  if (!isPoolEvent(event)) return {};
  if (event.type === 'ip_allocated') return { began: event };
  if (event.type === 'ip_released') return { end: event };
  if (event.type !== 'ip_adopted') return {};
  const { began, ended } = sidesOf(event);
  return { began, end: ended };
}

/** The tenure that begins or ends with an event. */
export function tenureOf(began: IpAllocated | undefined, ended: IpReleased | undefined): Tenure {
  const event = ended ?? began;
  if (!event) throw new PoolError('internal', 'A tenure without an event');
  return {
    network: event.network,
    vrf: event.vrf ?? DEFAULT_VRF,
    ip: event.ip,
    end_ip: event.end_ip,
    vm_id: event.vm_id,
    nic: event.nic,
    // A release event in format 1 lacks the allocation's attributes, so the host name then comes from the allocation event.
    hostname: event.hostname ?? (ended && ended.allocated_at === undefined ? began?.hostname : undefined),
    mac: event.mac,
    // An adoption carries the attributes of the next owner.
    host: ended?.reason === 'adopted' ? began?.host : event.host,
    from: began?.at ?? ended?.allocated_at ?? 0,
    until: ended && releaseTimeOf(ended),
    reason: ended && (ended.reason ?? 'released'),
    allocated_by: began?.actor,
    released_by: ended?.actor,
  };
}

/** The tenure of an allocation that still exists. */
export function currentTenure(current: Current): Tenure {
  const { network, allocation, until } = current;
  const { offset, last, vm_id, nic, allocated_at, attributes } = allocation;
  return {
    network: network.id,
    vrf: network.vrf,
    ip: network.ipAt(offset),
    end_ip: last === offset ? undefined : network.ipAt(last),
    vm_id,
    nic,
    hostname: attributes.hostname,
    mac: attributes.mac,
    host: attributes.host,
    from: allocated_at,
    until,
    reason: until === undefined ? undefined : 'expired',
    allocated_by: undefined,
    released_by: undefined,
  };
}
