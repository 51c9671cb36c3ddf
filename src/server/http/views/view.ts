import type { NetworkAllocation } from '../../../api/schemas/allocations.ts';
import type { ListedNetwork, Network as NetworkResponse } from '../../../api/schemas/networks.ts';
import type { Reservation as ReservationResponse } from '../../../api/schemas/reservations.ts';
import type { LastSeen } from '../../../api/schemas/sightings.ts';
import { formatRange } from '../../../base/net/range.ts';
import type { Allocation } from '../../../api/schema.ts';
import { parseAddress } from '../../../base/net/address.ts';
import { findSpecialUse } from '../../../base/net/special-use.ts';
import { countOf } from '../../../base/net/count.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import { AllocationIds } from '../../../core/pool/allocation/allocation-id.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { AllocationResult } from '../../../core/allocations/allocations.ts';
import type { Sightings } from '../../../features/hypervisors/sightings/sightings.ts';
import type { PastAllocation } from '../../../features/ipam/history/history.ts';
import { releaseTimeOf } from '../../../features/ipam/history/tenure.ts';
import type { Block, TreeEntry } from '../../../features/ipam/networks/containers.ts';
import type { DeletedBlock } from '../../../features/ipam/networks/deleted-networks.ts';
import {
  fixedMacAt,
  guestMetadataOf,
  guestPrefixLength,
  type Network,
  networkStatusOf,
  usedBlocksOf,
} from '../../../features/ipam/networks/networks.ts';
import type { LocatedReservation } from '../../../core/allocations/reservations.ts';
import { formatTime } from '../../../api/values/time.ts';

/*
 * The files in views/ convert the objects of the service to response bodies, whose types come from api/schemas/. `Views`, in this file,
 * covers allocations, networks, containers, and reservations. Most other files cover one kind of object each, such as VMs, hosts, events,
 * or drift. The handlers in routes/ call them after the use case has returned.
 */

/**
 * A value that JSON.stringify turns into a T. Unlike in T, optional members may be undefined, so that objects can always have the same
 * members, which makes them faster to create.
 */
export type Serializable<T> = T extends readonly (infer Entry)[]
  ? readonly Serializable<Entry>[]
  : T extends object
    ? { [Name in keyof T]: Serializable<T[Name]> | (object extends Pick<T, Name> ? undefined : never) }
    : T;

/** Converts objects of the service to bodies of responses. */
export class Views {
  readonly #ids = new AllocationIds();
  readonly #sightings: Sightings | undefined;

  /** @param sightings if absent, responses have no `last_seen` */
  constructor(sightings?: Sightings) {
    this.#sightings = sightings;
  }

  lastSeen(network: Network, offset: bigint): LastSeen | undefined {
    const sighting = this.#sightings?.last(network, offset);
    if (!sighting) return undefined;
    const { mac, source, tags } = sighting.resource;
    const rival = this.#sightings?.conflictAt(network, offset);
    return {
      at: formatTime(sighting.seen_at),
      mac,
      host: tags.host,
      source,
      expected: tags.expected === 'yes',
      ...(rival && { conflict_with: rival.mac }),
      ...(rival?.isAccepted && { conflict_accepted: true }),
    };
  }

  readonly id = (located: LocatedAllocation): string => this.#ids.of(located);

  /** An allocation in the sidecar API. */
  readonly sidecar = ({ network, allocation }: LocatedAllocation): Serializable<Allocation> => {
    const { vm_id, offset, allocated_at, attributes } = allocation;
    const { meta } = network.settings;
    // This is a single literal, because spreading a second object into it makes an allocation request a third slower.
    const view = {
      ip: network.ipAt(offset),
      vm_id,
      gateway: network.gatewayAt(offset) ?? null,
      network: network.cidrText,
      prefix_length: guestPrefixLength(network),
      subnet: network.subnetAt(offset),
      index: network.indexAt(offset),
      vrf: network.vrf,
      hostname: attributes.hostname,
      mac: attributes.mac,
      lifetime: attributes.lifetime,
      allocated_at: formatTime(allocated_at),
    };
    return meta ? Object.assign(view, guestMetadataOf(meta)) : view;
  };

  readonly allocation = (
    located: LocatedAllocation & Pick<AllocationResult, 'limitedTtl'>,
  ): Serializable<NetworkAllocation> => {
    const { network, allocation } = located;
    const { vm_id, nic, offset, last, size, allocated_at, attributes } = allocation;
    const {
      hostname = '',
      mac = null,
      description = '',
      tags = [],
      expires_at,
      prefix_length,
      host,
      migrating_to,
      floating,
      missing_since,
      meta,
    } = attributes;
    const ip = network.ipAt(offset);

    // The metadata is added afterwards, because V8 adds the members that follow a spread one by one, which is much slower.
    const view: Serializable<NetworkAllocation> = {
      id: this.#ids.of(located),
      network_id: network.id,
      vrf: network.vrf,
      network: network.cidrText,
      pool: network.pools?.at(offset)?.settings.name,
      ip,
      end_ip: last === offset ? undefined : network.ipAt(last),
      count: countOf(size),
      prefix: prefix_length === undefined ? undefined : `${ip}/${prefix_length}`,
      prefix_length: prefix_length ?? guestPrefixLength(network),
      subnet: network.subnetAt(offset),
      index: network.indexAt(offset),
      gateway: network.gatewayAt(offset) ?? null,
      vm_id: vm_id === '' ? null : vm_id,
      nic,
      hostname,
      mac,
      fixed_mac: fixedMacAt(network, offset),
      description,
      tags: [...tags],
      lifetime: attributes.lifetime,
      host,
      migrating_to,
      linked_uuid: attributes.linked_uuid,
      floating,
      status: 'allocated',
      allocated_at: formatTime(allocated_at),
      expires_at: expires_at === undefined ? null : formatTime(expires_at),
      limited_ttl: located.limitedTtl,
      released_at: null,
      last_seen: this.lastSeen(network, offset),
      missing_since: missing_since === undefined ? undefined : formatTime(missing_since),
    };
    return Object.assign(view, network.settings.meta && guestMetadataOf(network.settings.meta), meta);
  };

  readonly past = ({ event, network }: PastAllocation): Serializable<NetworkAllocation> => {
    const { ip, end_ip, vm_id, nic, hostname = '', mac = null, description = '', tags = [] } = event;
    const { vrf = DEFAULT_VRF, at, allocated_at = at, expires_at, prefix_length } = event;
    const first = parseAddress(ip);
    const last = parseAddress(end_ip ?? ip);
    const offset = network?.offsetOf(ip);

    return {
      id: this.#ids.ofEvent(event),
      network_id: event.network,
      vrf,
      network: network?.cidrText ?? '',
      pool: undefined,
      ip,
      end_ip,
      count: countOf((last?.value ?? 0n) - (first?.value ?? 0n) + 1n),
      prefix: prefix_length === undefined ? undefined : `${ip}/${prefix_length}`,
      prefix_length: prefix_length ?? network?.settings.subnet_length ?? network?.cidr.prefixLength ?? 0,
      subnet: offset === undefined ? undefined : network?.subnetAt(offset),
      index: offset === undefined ? undefined : network?.indexAt(offset),
      gateway: (offset === undefined ? network?.gatewayText : network?.gatewayAt(offset)) ?? null,
      vm_id: vm_id === '' ? null : vm_id,
      nic,
      hostname,
      mac,
      description,
      tags: [...tags],
      lifetime: event.lifetime,
      ...event.meta,
      host: event.host,
      migrating_to: undefined,
      linked_uuid: event.linked_uuid,
      floating: event.floating,
      status: event.reason === 'expired' ? 'expired' : 'released',
      allocated_at: formatTime(allocated_at),
      expires_at: expires_at === undefined ? null : formatTime(expires_at),
      limited_ttl: undefined,
      released_at: formatTime(releaseTimeOf(event)),
    };
  };

  readonly network = (network: Network): NetworkResponse => {
    const { settings } = network;
    return {
      id: network.id,
      kind: 'network',
      vrf: network.vrf,
      cidr: network.cidrText,
      family: network.cidr.family,
      gateway: network.gatewayText ?? null,
      ...(settings.subnet_length !== undefined && { subnet_length: settings.subnet_length }),
      name: settings.name ?? '',
      description: settings.description ?? '',
      tags: [...(settings.tags ?? [])],
      strategy: settings.strategy,
      cooldown_seconds: settings.cooldown_seconds ?? 0,
      sticky_seconds: settings.sticky_seconds ?? 0,
      cooldown_policy: settings.cooldown_policy ?? 'refuse',
      status: networkStatusOf(settings),
      drain: settings.drain ?? false,
      ...(settings.expires_at !== undefined && { expires_at: formatTime(settings.expires_at) }),
      unique_mac: settings.unique_mac ?? false,
      max_addresses: settings.max_addresses ?? null,
      max_prefixes: settings.max_prefixes ?? null,
      ...(usedBlocksOf(network.cidr, settings).some((block) => findSpecialUse(block)?.isUnreachable)
        ? { special: true }
        : {}),
      ranges: [...(settings.ranges ?? [])],
      excluded: [...settings.excluded],
      ...settings.meta,
      ...(settings.pools && { pools: [...settings.pools] }),
      created_at: formatTime(network.created_at),
      updated_at: formatTime(network.updated_at),
    };
  };

  /** Converts a network or a container. A container has the same fields as a network, with placeholders in those that concern addresses. */
  readonly block = (block: Block): NetworkResponse => {
    if (block.kind === 'network') return this.network(block);
    const { id, vrf, cidr, cidrText, settings, created_at, updated_at } = block;
    return {
      id,
      kind: 'container',
      vrf,
      cidr: cidrText,
      family: cidr.family,
      gateway: null,
      name: settings.name ?? '',
      description: settings.description ?? '',
      tags: [...(settings.tags ?? [])],
      strategy: 'lowest',
      cooldown_seconds: 0,
      sticky_seconds: 0,
      cooldown_policy: 'refuse',
      status: networkStatusOf(settings),
      drain: settings.drain ?? false,
      unique_mac: false,
      max_addresses: null,
      max_prefixes: null,
      ranges: [],
      excluded: [],
      ...settings.meta,
      created_at: formatTime(created_at),
      updated_at: formatTime(updated_at),
    };
  };

  readonly deleted = ({ block, deleted_at, kept_until }: DeletedBlock): ListedNetwork => ({
    ...this.block(block),
    deleted_at: formatTime(deleted_at),
    kept_until: formatTime(kept_until),
  });

  readonly entry = ({ block, parent, depth }: TreeEntry): ListedNetwork => ({
    ...this.block(block),
    parent: parent?.id ?? null,
    depth,
  });

  readonly reservation = ({ network, reservation }: LocatedReservation): ReservationResponse => {
    const { id, kind, first, last, reason, responsible, owner, expires_at, created_at } = reservation;
    const { family } = network.cidr;
    return {
      id,
      network_id: network.id,
      range: formatRange({ family, first: network.origin + first, last: network.origin + last }),
      kind,
      reason,
      ...(responsible !== undefined && { owner: responsible }),
      vm_id: owner?.vm_id ?? null,
      nic: owner?.nic ?? '',
      expires_at: expires_at === undefined ? null : formatTime(expires_at),
      created_at: formatTime(created_at),
    };
  };
}
