import { BITS } from '../../../base/net/address.ts';
import { lastAddress } from '../../../base/net/cidr.ts';
import { formatRange, parseRange } from '../../../base/net/range.ts';
import { invalid, PoolError } from '../../../base/errors.ts';
import { AllocationIds, type DerivedId, isAllocationId } from '../allocation/allocation-id.ts';
import { type Allocation, attributesOf, ownerKey, ownerOf } from '../allocation/allocation.ts';
import type {
  Attributes,
  EventNetwork,
  IpAllocated,
  IpCooling,
  NetworkAdded,
  Origin,
  Owner,
  ReservationAdded,
} from '../events/events.ts';
import { type ReservationKind, reservationKindOf, withKind } from '../reservation/reservation-kind.ts';
import type { NetworkSettings } from '../network/network-settings.ts';
import type { Network } from '../network/network.ts';
import { networkSettingsOf } from '../network/network-settings.ts';
import { isSameVm } from '../owner/normalize.ts';
import { withFixedMac } from './fixed-macs.ts';
import { ipFieldsOf } from './release.ts';
import { overlapError } from './reservation.ts';

// Turns the records of an export into events with the same outcome: the same owner, time, and lease expiry. The rules for new requests do
// not apply, because an export may contain allocations that were valid when they were made but would be refused now. All times are in
// milliseconds since 1970. A function returns undefined if the network already contains the record.

/** How far the clock of the machine that wrote an export may be ahead of the clock here. */
const MAX_SKEW_MS = 600_000;

export interface NetworkToRestore extends NetworkSettings {
  readonly id: string;
  readonly vrf: string;
  readonly cidr: string;
  /** Absent for a network. */
  readonly kind?: 'container';
  readonly gateway: string | undefined;
  readonly created_at: number;
  readonly updated_at: number;
  /** This field and the next two are set only for a deleted network or container. */
  readonly deleted_at?: number | undefined;
  readonly kept_until?: number | undefined;
  readonly reservations?: readonly ReservationToRestore[] | undefined;
}

export interface ReservationToRestore {
  readonly id: string;
  readonly range: string;
  readonly reason: string;
  /** Undefined if the kind can be inferred from the other fields; see `reservationKindOf`. */
  readonly kind?: ReservationKind | undefined;
  readonly responsible?: string | undefined;
  readonly owner: Owner | undefined;
  readonly created_at: number;
  readonly expires_at: number | undefined;
}

/** A single address, or the range from `ip` to `end_ip` inclusive. */
interface Place {
  readonly ip: string;
  readonly end_ip?: string | undefined;
}

export interface AllocationToRestore extends Owner, Attributes, Place {
  /** Undefined if the ID is derived. */
  readonly id?: string | undefined;
  readonly allocated_at: number;
}

export interface ReleasedToRestore extends Owner, Place {
  readonly cooling_until?: number | undefined;
  readonly sticky_until?: number | undefined;
  /** Set if the owner has had another address since this release, and so does not get this address back automatically. */
  readonly superseded?: true | undefined;
}

/**
 * Returns the event that adds the network as it was exported. {@link ../rules/invariants.ts} checks it for conflicts with other networks.
 */
export function restoreNetwork(
  spec: NetworkToRestore,
  vrfField: Pick<EventNetwork, 'vrf'>,
  origin: Origin,
): NetworkAdded {
  const { id, cidr, gateway, created_at, updated_at } = spec;
  return {
    type: 'network_added',
    network: id,
    ...vrfField,
    cidr,
    ...(gateway === undefined ? {} : { gateway }),
    ...networkSettingsOf(spec),
    created_at,
    ...(updated_at === created_at ? {} : { updated_at }),
    ...origin,
  };
}

/** @throws PoolError `invalid_address`, `invalid_request`, `reservation_overlap` */
export function restoreReservation(
  network: Network,
  { id, kind: stated, range: text, reason, responsible, owner, created_at, expires_at }: ReservationToRestore,
  origin: Origin,
): ReservationAdded | undefined {
  const range = parseRange(text);
  const { origin: base, cidr } = network;
  if (range?.family !== cidr.family || range.first < cidr.base || range.last > lastAddress(cidr)) {
    throw outsideError('range', text, network);
  }
  const first = range.first - base;
  const last = range.last - base;

  const event: ReservationAdded = {
    type: 'reservation_added',
    network: network.id,
    ...network.vrfField,
    reservation: id,
    range: formatRange(range),
    reason,
    ...(responsible !== undefined && { owner: responsible }),
    ...owner,
    ...(expires_at === undefined ? {} : { expires_at }),
    created_at,
    ...origin,
  };

  const kind = stated ?? reservationKindOf(event);
  if (kind !== reservationKindOf(event) && kind !== 'user') {
    throw invalid('kind', `only ippool makes reservations of the kind ${kind}. Leave the kind out, or use user`);
  }

  const sameId = network.reservations.get(id);
  for (const other of sameId ? [sameId] : network.reservationIndex.overlapping({ first, last })) {
    if (other.id === id && other.first === first && other.last === last) return undefined;
    // A hold may lie inside a user's reservation, and a host's own address may lie inside any reservation.
    const mayOverlap = (kind === 'hold') !== (other.kind === 'hold') || kind === 'host' || other.kind === 'host';
    if (other.id !== id && mayOverlap) continue;
    throw overlapError(text, other);
  }

  return withKind(kind, event);
}

/**
 * @throws PoolError `invalid_address`, `invalid_request`, `address_taken`; `address_mismatch` when the owner has another address;
 *   `address_reserved` when the allocation contradicts a fixed MAC
 */
export function restoreAllocation(
  network: Network,
  spec: AllocationToRestore,
  origin: Origin,
): IpAllocated | undefined {
  const place = spanOf(network, spec.ip, spec.end_ip);
  if (!place) throw outsideError('ip', spec.ip, network);
  const span = { first: place.offset, last: place.last };

  const holder = network.within(span);
  if (holder && isSame(holder, { ...ownerOf(spec), ...place })) return undefined;
  if (holder) {
    const ip = network.ipAt(holder.offset);
    throw new PoolError('address_taken', `ip ${ip} belongs to ${nameOf(holder)}`, { field: 'ip', ip });
  }

  const other = network.byOwner(spec);
  if (other) {
    const ip = network.ipAt(other.offset);
    throw new PoolError('address_mismatch', `${nameOf(spec)} has ${ip} in network ${network.id}, not ${spec.ip}`, {
      field: 'vm_id',
      ip,
      vm_id: spec.vm_id,
    });
  }

  if (!network.assignable.isForHosts(span, spec.prefix_length !== undefined)) {
    const text = network.subnets
      ? `ip ${spec.ip} is not exactly the VM's address of a /${network.subnets.length} in ${network.cidrText}`
      : `ip ${spec.ip} is or includes the network, broadcast, or gateway address of ${network.cidrText}`;
    throw new PoolError('invalid_address', text, { field: 'ip', ip: spec.ip });
  }

  refuseContradictoryFields(network, spec, span.last - span.first + 1n);

  const at = { ...network.vrfField, ...ipFieldsOf(network, place) };
  const allocated_at = pastTime('allocated_at', spec.allocated_at, origin.at);
  return {
    type: 'ip_allocated',
    network: network.id,
    ...at,
    ...storedIdOf(spec, { vrf: network.vrf, ip: at.ip, allocated_at }),
    ...ownerOf(spec),
    ...withFixedMac(network, place, attributesOf(spec)),
    allocated_at,
    requested: true,
    ...origin,
  };
}

/** @param size the number of addresses from `ip` to `end_ip` */
function refuseContradictoryFields(network: Network, spec: AllocationToRestore, size: bigint): void {
  const { prefix_length, linked_uuid } = spec;
  if (linked_uuid !== undefined && (spec.vm_id === '' || isSameVm(spec.vm_id, linked_uuid))) {
    const text = `linked_uuid ${linked_uuid} requires a vm_id that differs from it: remove linked_uuid`;
    throw new PoolError('invalid_request', text, { field: 'linked_uuid' });
  }
  if (prefix_length !== undefined && 1n << BigInt(BITS[network.cidr.family] - prefix_length) !== size) {
    const text = `prefix_length ${prefix_length} does not match the range from ${spec.ip} to ${spec.end_ip ?? spec.ip}`;
    throw new PoolError('invalid_request', text, { field: 'prefix_length' });
  }
}

/** Returns the event's `id` field, or undefined if the exported ID equals the derived ID. @throws PoolError `invalid_request` */
function storedIdOf(spec: AllocationToRestore, derived: DerivedId): { readonly id: string } | undefined {
  const ids = new AllocationIds();
  const { allocated_at, id = ids.ofDerived({ ...derived, allocated_at }) } = spec;
  if (id === ids.ofDerived(derived)) return undefined;
  if (isAllocationId(id)) return { id };
  throw new PoolError('invalid_request', `id ${JSON.stringify(id.slice(0, 64))} cannot be part of a URL`, {
    field: 'id',
  });
}

/**
 * Limits an imported allocation time to `now`. With a future time, the allocation's release would be dated in the future too. The service's
 * clock never goes back, so it would jump to that time, and leases would expire early.
 *
 * @throws PoolError `invalid_request` if the time is before 1970, or further in the future than clock skew can explain
 */
function pastTime(field: string, at: number, now: number): number {
  if (at >= 0 && at <= now + MAX_SKEW_MS) return Math.min(at, now);
  const problem =
    at < 0 ? 'is before 1970: correct it' : "is in the future: correct it, or correct this machine's clock";
  throw new PoolError('invalid_request', `${field} ${new Date(at).toISOString()} ${problem}`, { field });
}

/**
 * Restores a cool-down or sticky period. Returns undefined if the network already has conflicting data about these addresses or their
 * previous owner.
 */
export function restoreReleased(network: Network, spec: ReleasedToRestore, origin: Origin): IpCooling | undefined {
  const place = spanOf(network, spec.ip, spec.end_ip);
  if (!place) throw outsideError('ip', spec.ip, network);
  const { cooling_until, sticky_until, superseded } = spec;
  const { cooldown } = network;
  if (cooling_until !== undefined) {
    const [next] = cooldown.from(place.offset);
    if (network.within({ first: place.offset, last: place.last }) || (next && next.offset <= place.last)) {
      return undefined;
    }
  }
  if (!superseded && (network.byOwner(spec) ?? cooldown.of(spec))) return undefined;
  return {
    type: 'ip_remembered',
    network: network.id,
    ...network.vrfField,
    ...ipFieldsOf(network, place),
    ...ownerOf(spec),
    ...(cooling_until === undefined ? {} : { cooling_until }),
    ...(sticky_until === undefined ? {} : { sticky_until }),
    ...(superseded ? { superseded } : {}),
    ...origin,
  };
}

function isSame(allocation: Allocation, { offset, last, ...owner }: Owner & { offset: bigint; last: bigint }): boolean {
  const isThere = allocation.offset === offset && allocation.last === last;
  return isThere && ownerKey(allocation) === ownerKey(owner);
}

function spanOf(network: Network, ip: string, end_ip = ip) {
  const offset = network.offsetOf(ip);
  const last = network.offsetOf(end_ip);
  return offset === undefined || last === undefined || last < offset ? undefined : { offset, last };
}

function nameOf({ vm_id }: Owner): string {
  return vm_id === '' ? 'an unnamed owner' : vm_id;
}

function outsideError(field: string, text: string, network: Network): PoolError {
  return new PoolError('invalid_address', `${field} ${text.slice(0, 96)} is not in ${network.cidrText}`, { field });
}
