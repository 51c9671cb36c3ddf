import type { Context } from 'koa';
import type { OperationId } from '../../api/endpoints.ts';
import type { NetworkAllocation } from '../../api/schemas/allocations.ts';
import type { Network as NetworkBody, NetworkStats } from '../../api/schemas/networks.ts';
import type { Reservation } from '../../api/schemas/reservations.ts';
import type { AddressReport } from '../../api/schemas/search.ts';
import { markOf } from '../../core/own-labels.ts';
import { countOf } from '../../base/net/count.ts';
import { firstHost, lastHost, parseCidr, sizeOf } from '../../base/net/cidr.ts';
import type { AllocationListing } from '../../core/allocations/listing.ts';
import type { Network } from '../../features/ipam/networks/networks.ts';
import type { Scope } from '../../core/engine/scope/scope.ts';
import { DAY_MS, MINUTE_MS } from '../../base/time-units.ts';
import { scopeOf } from './access.ts';

// Adds the field names of DotMac's IPAM to responses, next to ours, if the request uses one of them or has `?names=dotmac`.

/** Names that only DotMac's clients send. */
const REQUESTED: readonly string[] = [
  'tenant_id',
  'assigned_to',
  'mac_address',
  'ip_address',
  'lease_time',
  'allocation_type',
  'reserved_for',
  'assigned_resource_id',
  'assigned_resource_type',
  'network_name',
  'network_type',
  'site_id',
  'vlan_id',
  'location',
  'dhcp_enabled',
  'is_active',
  'reservation_time',
];

/** Returns the TTL of an allocation's lease in seconds, or undefined if the allocation has ended or is not a lease. */
type TtlOf = (id: string) => number | undefined;

/** For each operation, the function that computes the DotMac fields to add to its response. */
const ADDED: Readonly<Partial<Record<OperationId, (value: never, now: number, ttlOf: TtlOf) => object>>> = {
  'POST /api/v1/networks': ofNetwork,
  'GET /api/v1/networks/{network}': ofNetwork,
  'PATCH /api/v1/networks/{network}': ofNetwork,
  'GET /api/v1/networks/{network}/stats': ofStats,
  'GET /api/v1/networks/{network}/addresses/{ip}': ofAddress,
  'POST /api/v1/networks/{network}/reservations': ofReservation,
  'POST /api/v1/allocations': ofAllocation,
  'GET /api/v1/allocations/{id}': ofAllocation,
};

/** Adds DotMac's field names to a response, or to each object of a list. */
export type AddNames = (value: object) => object;

export interface RequestedNames {
  readonly query: object;
  readonly body: unknown;
}

/** Creates a function that returns the {@link AddNames} for a request, or undefined if the client does not expect DotMac's names. */
export function dotmacNames(listing: Pick<AllocationListing, 'now' | 'find'>) {
  return (operation: OperationId, { query, body }: RequestedNames, ctx: Context): AddNames | undefined => {
    const add = ADDED[operation];
    if (!add) return undefined;
    const isExpected = 'names' in query || REQUESTED.some((name) => Object.hasOwn(Object(body) as object, name));
    if (!isExpected) return undefined;
    const ttlOf = (id: string) => listing.find(scopeOf(ctx), id)?.allocation.attributes.ttl;
    const extend = (value: object) => ({ ...value, ...add(value as never, listing.now(), ttlOf) });
    return (value) => (Array.isArray(value) ? value.map(extend) : extend(value));
  };
}

function ofNetwork({ id, cidr, name, labels, tags, dns_servers = [], site, vlan, region, drain }: NetworkBody) {
  return {
    network_id: id,
    network_name: dotmacNameOf(name, labels),
    network_type: tagged(tags, 'type'),
    tenant_id: tagged(tags, 'tenant'),
    dns_servers,
    dhcp_enabled: tags.includes('dhcp'),
    site_id: site ?? null,
    vlan_id: vlan ?? null,
    location: region ?? null,
    is_active: !drain,
    ...sizesOf(cidr),
  };
}

function ofStats({ cidr, allocated_ips, reserved_ips, available_ips }: NetworkStats) {
  const counts = { allocated_addresses: allocated_ips, reserved_addresses: reserved_ips };
  return { ...sizesOf(cidr), ...counts, available_addresses: available_ips };
}

function ofAddress({ ip, allocation, reservation, alternatives }: AddressReport) {
  return {
    ip_address: ip,
    conflicting_allocation_id: allocation?.id ?? null,
    conflicting_reservation_id: reservation?.id ?? null,
    suggested_alternatives: alternatives,
  };
}

function ofAllocation(allocation: NetworkAllocation, now: number, ttlOf: TtlOf) {
  const { id, ip, vm_id, mac, tags, status, allocated_at, expires_at } = allocation;
  const end = expires_at === null ? Number.NaN : Date.parse(expires_at);
  const ttl = ttlOf(id) ?? Math.round((end - Date.parse(allocated_at)) / 1000);
  const begin = end - ttl * 1000;
  const renewed_at = begin > Date.parse(allocated_at) ? new Date(begin).toISOString() : null;

  return {
    allocation_id: id,
    ip_address: ip,
    assigned_to: vm_id,
    mac_address: mac,
    tenant_id: tagged(tags, 'tenant'),
    allocation_type: tagged(tags, 'type') ?? typeOf(expires_at),
    allocation_status: status,
    assigned_resource_id: tagged(tags, 'resource'),
    assigned_resource_type: tagged(tags, 'resource-type'),
    lease_time: expires_at === null ? null : ttl,
    renewed_at,
    created_at: allocated_at,
    updated_at: renewed_at ?? allocated_at,
    last_seen: null, // always null in DotMac's format
    days_until_expiry: expires_at === null ? null : Math.max(Math.floor((end - now) / DAY_MS), 0),
    is_expired: status === 'expired',
    is_active: status === 'allocated',
  };
}

function ofReservation({ id, range, reason, vm_id, expires_at, created_at }: Reservation, now: number) {
  const seconds = expires_at === null ? null : Math.round((Date.parse(expires_at) - Date.parse(created_at)) / 1000);
  return {
    reservation_id: id,
    ip_address: range,
    reserved_for: vm_id,
    description: reason,
    reserved_at: created_at,
    updated_at: created_at, // nothing changes a reservation
    reservation_status: 'reserved',
    is_expired: false,
    is_active: true,
    reservation_time: seconds,
    priority: Number(/\(priority (\d+)\)$/.exec(reason)?.[1] ?? 0),
    minutes_until_expiry: expires_at === null ? null : Math.floor((Date.parse(expires_at) - now) / MINUTE_MS),
  };
}

/** Computes DotMac's usage statistics for a network, except for the counts that our own statistics already have. */
export async function usageOf(listing: AllocationListing, scope: Scope, { id, settings }: Network) {
  const { name = '', tags = [], meta } = settings;
  const breakdown = new Map<string, number>();
  let recent_allocations = 0;
  let expiring_soon = 0;
  const now = listing.now();
  for await (const slice of listing.list(scope, { network: id })) {
    for (const { allocation } of slice) {
      const { tags: own = [], expires_at } = allocation.attributes;
      const type = tagged(own, 'type') ?? typeOf(expires_at);
      breakdown.set(type, (breakdown.get(type) ?? 0) + 1);
      if (allocation.allocated_at > now - DAY_MS) recent_allocations++;
      if (expires_at !== undefined && expires_at < now + 7 * DAY_MS) expiring_soon++;
    }
  }
  const network = { network_name: dotmacNameOf(name, meta?.labels), network_type: tagged(tags, 'type') };
  return { ...network, allocation_breakdown: Object.fromEntries(breakdown), recent_allocations, expiring_soon };
}

/** Returns the original DotMac name, which may contain spaces, unless the network has been renamed since. */
function dotmacNameOf(name: string, labels: NetworkBody['labels']): string {
  const spaced = markOf({ labels }, 'dotmacName');
  return spaced?.replaceAll(' ', '-') === name ? spaced : name;
}

const typeOf = (expires_at: unknown): string => (expires_at ? 'dynamic' : 'static');

/** The value of a tag such as `type:customer`. */
function tagged(tags: readonly string[], key: string): string | null {
  return tags.find((tag) => tag.startsWith(`${key}:`))?.slice(key.length + 1) ?? null;
}

function sizesOf(text: string) {
  const cidr = parseCidr(text);
  if (!cidr) return {};
  return { total_addresses: countOf(sizeOf(cidr)), usable_addresses: countOf(lastHost(cidr) - firstHost(cidr) + 1n) };
}
