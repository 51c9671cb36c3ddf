/*
 * This folder turns requests into events. A `decide…` function takes the current state, a request (a `…Spec`), and an `Origin`. It
 * returns the events to commit, which are none if nothing would change, or throws a `PoolError`. The `refuse…` functions are checks that
 * throw.
 *
 * Start with `decideAllocate` below, which calls `findPlace` (choice/place.ts) to choose the address. update.ts, adopt.ts, and release.ts cover
 * the rest of an allocation's life. network.ts, container.ts, and carve.ts add and change networks and containers; split.ts, merge.ts,
 * and move.ts replace networks; and restore.ts imports an export.
 */

import { BITS } from '../../../base/net/address.ts';
import { firstHost, lastHost, lengthAdvice } from '../../../base/net/cidr.ts';
import { deriveMac, firstAttemptIn } from '../../../base/net/mac.ts';
import { plural } from '../../../base/plural.ts';
import type { Allocation } from '../allocation/allocation.ts';
import { allocationTime } from '../allocation/allocation-id.ts';
import { PoolError } from '../../../base/errors.ts';
import type { Attributes, IpAllocated, Origin, Owner, PoolEvent } from '../events/events.ts';
import { VM_EXISTS } from '../allocation/leak-mark.ts';
import { repeatedLifetime } from '../allocation/lifetime.ts';
import type { Network } from '../network/network.ts';
import { guestPrefixLength } from '../network/network-shape.ts';
import { refuseInactive } from '../network/network-status.ts';
import { type NetworkPool, poolField } from '../space/network-pools.ts';
import type { AddressSpace } from '../address-space.ts';
import type { SearchStrategy } from '../space/strategy.ts';
import { fixedMacAt, macChoiceIn, refuseUnsuitable, withFixedMac } from './fixed-macs.ts';
import { hostChange, standsForHost, type VmHostReport } from './host.ts';
import { refuseSameMac } from './mac.ts';
import type { ChosenOffsets, Need } from './choice/need.ts';
import { findPlace } from './choice/place.ts';
import { leaseWithin } from './lease.ts';
import { refuseOtherThanSubnet } from './subnet-length.ts';
import { type AttributesSpec, decideUpdate, merge } from './update.ts';
import { NetworkObstacles, type Obstacles } from '../network/obstacles.ts';

const NONE: Attributes = {};
const REQUESTED = { requested: true } as const;

/** A request for an address, a range, or a prefix. */
export interface AllocationSpec {
  readonly owner: Owner;
  /**
   * The attributes to set; `mac: 'auto'` derives a MAC from the address. In an existing allocation, undefined and null both leave an
   * attribute unchanged, except that they remove `lifetime`. In a new one, null for `expires_at` and `ttl` drops the pool's default lease.
   */
  readonly attributes: AttributesSpec;
  /**
   * Seconds until the lease expires. Without it or `expires_at`, an existing lease is unchanged, and a new allocation gets its pool's
   * default or no lease.
   */
  readonly ttl?: number | undefined;
  /** When the lease expires, in milliseconds since 1970. It overrides `ttl`, which then only sets the length of renewals. */
  readonly expires_at?: number | undefined;
  /** The requested address, or the first address of the requested range. */
  readonly ip?: string | undefined;
  /** The preferred address, if `ip` is undefined. The request succeeds without it. */
  readonly wish?: string | undefined;
  /** The offsets that other NICs of the same request demand, and that must therefore not be chosen. */
  readonly demandedByOthers?: readonly bigint[] | undefined;
  /** The number of contiguous addresses. Defaults to 1. */
  readonly count?: number | undefined;
  /** Requests a delegated prefix of this length instead of addresses; see {@link withoutOwnLength}. */
  readonly prefixLength?: number | undefined;
  /** The pool from which to take a new address. For the default, see {@link ../space/network-pools.ts NetworkPools.usual}. */
  readonly pool?: string | undefined;
  /** The host on which the VM runs. If undefined, the stored host stays unchanged. */
  readonly report?: VmHostReport | undefined;
  /** Whether the request only records an address that is already in use. Such a request is allowed even if the network is not active. */
  readonly isInUse?: boolean;
  /** Allows `ip` to lie outside the network's ranges, because a guest already uses it; see {@link ../network/ranges.ts}. */
  readonly outsideRanges?: boolean | undefined;
  /** Allows `ip` to lie in a reservation for nobody in particular; see base/set-aside.ts. */
  readonly inReservation?: boolean | undefined;
  /** Allows `ip` to be excluded. A VM keeps its address when that is excluded later, so it must be possible to record it again. */
  readonly inExclusion?: boolean | undefined;
  /** The tag for DotMac's `tenant_id`, such as `tenant:acme`. The request does not get an allocation with another such tag. */
  readonly tenantTag?: string | undefined;
  /** Whether the same commit first releases the owner's current allocation. */
  readonly isReplacement?: boolean;
  /** Whether the request brings back a lost allocation at `ip`. It is refused if it would change an existing one. */
  readonly isRepair?: boolean;
  /** Allows `ip` although a host lists it for another guest that runs. */
  readonly isForced?: boolean | undefined;
}

/**
 * Allocates an address, a range, or a prefix. If the owner already has an allocation, it keeps it and only the attributes are updated; if
 * nothing changes, no event is returned. Repeating a request with a `ttl` renews the lease.
 *
 * @throws PoolError `pool_exhausted`, `network_draining`; `address_mismatch` when the owner has another allocation;
 *   `invalid_address`, `address_taken`, `address_reserved` when the requested address is not available; `mac_taken`
 */
export function decideAllocate(
  pool: AddressSpace,
  network: Network,
  requested: AllocationSpec,
  strategy: SearchStrategy,
  origin: Origin,
  obstacles: Obstacles | undefined,
): PoolEvent[] {
  const spec = withoutOwnLength(network, requested);
  if (network.subnets) refuseOtherThanSubnet(network, network.subnets, spec);
  const size = sizeOf(network, spec);
  if (spec.pool !== undefined) resolvePool(network, spec.pool); // a repeated request must name a real pool too

  const current = network.byOwner(spec.owner);
  const lease = leaseOf(spec, current, origin.at);
  if (current && !spec.isReplacement) {
    refuseOtherTenant(current, spec);
    refuseOther(network, current, spec, size);
    // The allocation is not new, so it does not get the pool's default lease.
    const limited = leaseWithin(network, current.offset, lease, origin.at, false);
    const mac = spec.attributes.mac === 'auto' ? current.attributes.mac : spec.attributes.mac;
    const attributes = { ...withoutNulls(spec.attributes), ...limited, ...hostChange(current.attributes, spec.report) };
    const auto = mac ?? macFor(pool, network, current.offset, spec);
    const lifetime = repeatedLifetime(current.attributes, spec.attributes.lifetime);
    return decideUpdate(network, current, { ...attributes, ...VM_EXISTS, mac: auto, lifetime }, origin);
  }

  if (!spec.isInUse) refuseInactive(network);
  const need = needOf(pool, network, spec, obstacles, size);
  const place = findPlace(network, need, strategy, origin.at);

  const { owner, attributes, prefixLength } = spec;
  const { actor, request_id } = origin;
  const { vm_id, nic, key } = owner;
  const event: IpAllocated = {
    type: 'ip_allocated',
    network: network.id,
    ip: network.ipAt(place.offset),
    vm_id,
    nic,
    at: allocationTime(pool, network, place.offset, origin.at),
    actor,
    request_id,
  };
  // Most events add only a host name. Object.assign is much faster here than spreading each part.
  Object.assign(
    event,
    network.vrfField,
    poolField(network, place.offset),
    place.last === place.offset ? undefined : { end_ip: network.ipAt(place.last) },
    key === undefined ? undefined : { key },
    merge(leaseWithin(network, place.offset, lease, origin.at), attributes),
    spec.report && { host: spec.report.host },
    attributes.mac === 'auto' ? { mac: macFor(pool, network, place.offset, spec) } : undefined,
    prefixLength === undefined ? undefined : { prefix_length: prefixLength },
    place.requested ? REQUESTED : undefined,
    place.requested ? endedCooling(network, place) : undefined,
  );

  const allocated = withFixedMac(network, place, event);
  if (need.macChoice) refuseUnsuitable(network, need.macChoice, place);
  refuseSameMac(network, allocated);
  return [allocated];
}

/** Returns what a request requires of its new addresses. */
export function needOf(
  pool: AddressSpace,
  network: Network,
  spec: AllocationSpec,
  obstacles: Obstacles | undefined,
  size: bigint,
): Need {
  const { owner, wish } = spec;
  const standsFor = (host: string) => {
    // `mac: 'auto'` counts as a MAC here, so put it back after `withoutNulls` has removed it with the nulls.
    // The VM's host comes from the report.
    const mac = spec.attributes.mac ?? undefined;
    const placed = { ...(mac !== undefined && { mac }), ...(spec.report && { host: spec.report.host }) };
    return standsForHost(host, owner.vm_id, { ...withoutNulls(spec.attributes), ...placed });
  };

  const { floating, mac, linked_uuid } = spec.attributes;
  return {
    space: pool,
    owner: claimantOf(network, spec),
    ip: spec.ip,
    wish: wish === undefined ? undefined : network.offsetOf(wish),
    demandedByOthers: spec.demandedByOthers,
    outsideRanges: spec.outsideRanges,
    inReservation: spec.inReservation,
    inExclusion: spec.inExclusion,
    isRepair: spec.isRepair,
    size,
    isPrefix: spec.prefixLength !== undefined,
    pool: spec.pool === undefined ? undefined : resolvePool(network, spec.pool),
    isFloating: floating === true,
    standsFor,
    isForced: spec.isForced,
    hostsIn: (span) => obstacles?.site.hostsIn(network, span) ?? [],
    obstacles: obstacles?.in(network) ?? new NetworkObstacles([]),
    site: obstacles?.site,
    applicant: { vm_id: owner.vm_id, linked_uuid, mac: mac === 'auto' ? undefined : (mac ?? undefined) },
    // An allocation without a VM may be for that very router, and a prefix is routed as a whole.
    router: owner.vm_id === '' || spec.prefixLength !== undefined ? undefined : obstacles?.site.routerOf(network),
    mac,
    macChoice: macChoiceIn(pool, network, owner, mac, size),
  };
}

/**
 * Returns the owner to use when choosing the address. An address that is held for a linked VM (see ../owner/link.ts) is reserved under the
 * UUID of the VM's domain. If such a hold matches the request, that UUID replaces the VM ID, so that the VM can get the address back.
 */
function claimantOf(network: Network, { owner, ip, attributes: { linked_uuid } }: AllocationSpec): Owner {
  if (!linked_uuid) return owner;
  const isHeld = network.reservationIndex
    .holdsOfVm(linked_uuid)
    .some((hold) => (ip === undefined ? hold.owner?.nic === owner.nic : hold.first === network.offsetOf(ip)));
  return isHeld ? { ...owner, vm_id: linked_uuid } : owner;
}

/**
 * Removes `prefixLength` from a request that only echoes it from a response (`fd00::5`, count 1, /64), and does not ask for a prefix.
 *
 * The network's `subnet_length` is always removed. The prefix length of the network itself, or the one that its guests get, is removed if
 * the request has a count, or names an address other than the network's first. Such a request cannot mean the whole network.
 */
export function withoutOwnLength<Spec extends AllocationSpec>(network: Network, spec: Spec): Spec {
  const { ip, count, prefixLength } = spec;
  if (prefixLength === undefined) return spec;
  if (prefixLength === network.settings.subnet_length) return { ...spec, prefixLength: undefined };
  if (prefixLength !== network.cidr.prefixLength && prefixLength !== guestPrefixLength(network)) return spec;
  const isInside = ip !== undefined && network.offsetOf(ip) !== network.assignable.space.first;
  return count !== undefined || isInside ? { ...spec, prefixLength: undefined } : spec;
}

/**
 * Returns the lease that a request asks for.
 *
 * @throws PoolError `invalid_request` if `expires_at` is given alone and is not in the future
 */
export function leaseOf(
  { ttl, expires_at }: Pick<AllocationSpec, 'ttl' | 'expires_at'>,
  current: Allocation | undefined,
  now: number,
): Pick<Attributes, 'expires_at' | 'ttl'> {
  if (ttl !== undefined) return { expires_at: expires_at ?? now + ttl * 1000, ttl };
  if (expires_at === undefined) return NONE;
  if (expires_at > now) return { expires_at, ttl: current?.attributes.ttl ?? Math.ceil((expires_at - now) / 1000) };
  const text = 'expires_at is invalid: it must be in the future; omit it for an allocation that never expires';
  throw new PoolError('invalid_request', text, { field: 'expires_at' });
}

/** Refuses a request for more addresses than the network has in total. @throws PoolError `invalid_request` */
export function refuseTooMany(
  { id, cidr, cidrText, subnets, assignable }: Network,
  count: number,
  field = 'count',
): void {
  const most = subnets?.countIn(assignable.space) ?? lastHost(cidr) - firstHost(cidr) + 1n;
  if (BigInt(count) <= most) return;
  const text = `${field} is invalid: network ${cidrText} has at most ${plural(most, 'address', 'addresses')}, but ${count} were requested`;
  throw new PoolError('invalid_request', text, { field, network: id });
}

/** @throws PoolError `invalid_request` */
function resolvePool({ id, pools }: Network, name: string): NetworkPool {
  const pool = pools?.named(name);
  if (pool) return pool;
  const names = pools?.all.map(({ settings }) => settings.name).join(', ') ?? 'none';
  const text = `pool is invalid: network ${id} has no pool ${name.slice(0, 64)}; available pools: ${names}`;
  throw new PoolError('invalid_request', text, { field: 'pool', network: id });
}

/**
 * Returns the `was_cooling_until` field if the allocation ends a cool-down early. The usage history needs the field, because it counted the
 * whole cool-down in advance.
 */
function endedCooling(
  { cooldown }: Network,
  { offset, last }: ChosenOffsets,
): Pick<IpAllocated, 'was_cooling_until'> | undefined {
  const cooling = cooldown.cooling === 0n ? undefined : cooldown.at(offset);
  return cooling && cooling.last >= last ? { was_cooling_until: cooling.cooling_until } : undefined;
}

function sizeOf(network: Network, { count, prefixLength }: AllocationSpec): bigint {
  const { cidr } = network;
  if (prefixLength === undefined) {
    refuseTooMany(network, count ?? 1);
    return BigInt(count ?? 1);
  }

  if (count !== undefined) {
    const text = `count cannot be combined with prefix_length, unless prefix_length is the network's own (/${cidr.prefixLength}): omit one of them`;
    throw new PoolError('invalid_request', text, { field: 'count' });
  }
  if (cidr.family === 4) {
    throw new PoolError('invalid_request', 'prefix_length is invalid: only IPv6 networks delegate prefixes', {
      field: 'prefix_length',
    });
  }

  if (prefixLength >= cidr.prefixLength && prefixLength <= BITS[cidr.family]) {
    return 1n << BigInt(BITS[cidr.family] - prefixLength);
  }
  throw new PoolError(
    'invalid_request',
    `prefix_length is invalid: it must be from /${cidr.prefixLength} to /${BITS[cidr.family]} in network ${network.cidrText}`,
    { field: 'prefix_length' },
  );
}

/** DotMac's tenants choose their IDs independently, but to ippool they are only tags, so both would be the same owner. */
function refuseOtherTenant({ vm_id, attributes: { tags = [] } }: Allocation, { tenantTag }: AllocationSpec): void {
  if (tenantTag === undefined || tags.includes(tenantTag) || !tags.some((tag) => tag.startsWith('tenant:'))) return;

  const text = `${vm_id || 'This Idempotency-Key'} already has an address in this network for another tenant_id: use an ID that no other tenant uses, or give each tenant its own network`;
  throw new PoolError('address_taken', text, { field: 'tenant_id', vm_id });
}

function refuseOther(
  network: Network,
  current: Allocation,
  { ip, owner, prefixLength, count }: AllocationSpec,
  size: bigint,
): void {
  const advice = ip === undefined ? undefined : lengthAdvice(ip);
  const has = network.ipAt(current.offset);
  const isSameIp = ip === undefined || network.offsetOf(ip) === current.offset;
  const isSameKind = current.attributes.prefix_length === prefixLength;
  const isSameSize = isSameKind && (count === undefined || size === current.size);
  if (isSameIp && isSameSize) return;

  const who = owner.vm_id === '' ? 'The owner of this Idempotency-Key' : owner.vm_id;
  const what = current.size === 1n ? has : `${has} to ${network.ipAt(current.last)}`;
  const text =
    advice === undefined ? `${who} already has ${what} in network ${network.id}: release it first` : `ip ${advice}`;
  throw new PoolError('address_mismatch', text, {
    field: !isSameIp ? 'ip' : count === undefined ? 'prefix_length' : 'count',
    network: network.id,
    ip: has,
    vm_id: owner.vm_id,
  });
}

/**
 * Resolves `mac: 'auto'` to the address's fixed MAC, or to a derived MAC that is unused in the VRF. Returns undefined for any other
 * request.
 */
export function macFor(
  pool: AddressSpace,
  network: Network,
  offset: bigint,
  { attributes }: Pick<AllocationSpec, 'attributes'>,
): string | undefined {
  if (attributes.mac !== 'auto') return undefined;
  const fixed = fixedMacAt(network, offset);
  if (fixed !== undefined) return fixed;
  const { family } = network.cidr;
  for (let attempt = firstAttemptIn(network.vrf); ; attempt++) {
    const mac = deriveMac(family, network.origin + offset, attempt);
    if (!pool.hasMac(mac, network.vrf)) return mac;
  }
}

/** Removes null and undefined attributes, which mean the same in a repeated allocation request, and also removes `mac: 'auto'`. */
export function withoutNulls(spec: AttributesSpec): AttributesSpec & Attributes {
  const set: Record<string, unknown> = {};
  for (const name in spec) {
    const value = spec[name as keyof Attributes];
    if (value !== null && value !== undefined && !(name === 'mac' && value === 'auto')) set[name] = value;
  }
  return set;
}
