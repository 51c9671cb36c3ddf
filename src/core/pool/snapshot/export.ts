import { joined } from '../../../base/collections/joined.ts';
import { attributesOf } from '../allocation/allocation.ts';
import { AllocationIds } from '../allocation/allocation-id.ts';
import { capture, captureContainers, type CapturedContainer } from './captured-network.ts';
import type { Deletion } from '../network/deleted.ts';
import type { EventNetwork, IpAllocated, IpCooling, NetworkAdded, Owner, ReservationAdded } from '../events/events.ts';
import { type AddressSpace } from '../address-space.ts';
import type { Network } from '../network/network.ts';
import { networkSettingsOf } from '../network/network-settings.ts';
import { addressSpaceOf, allocationEventsOf, coolingEventsOf, networkAdded, reservationEventsOf } from './snapshot.ts';

/** What an export includes; see {@link ../../store/reducers.ts}. */
export interface PoolExportFilter {
  /** Milliseconds since 1970. */
  readonly now: number;
  readonly includes: (network: string, vrf?: string) => boolean;
  readonly only?: string | undefined;
}

/**
 * Exports the state as records for people and programs; {@link ../decide/restore.ts} turns them back into events. Fields use the
 * API's names, have a fixed order, and are omitted when not set. Search cursors are not exported, because each node of a cluster has its
 * own.
 */
export function exportOf(pool: AddressSpace, { now, includes, only }: PoolExportFilter) {
  const candidates = only === undefined ? allBlocksOf(pool, now) : blocksWithId(pool, now, only);
  const { networks } = candidates;
  const containers = captureContainers(candidates.containers);
  const deleted = candidates.deleted.filter(({ network }) => includes(network));
  const ids = new AllocationIds();

  /** Opens a separate view for each section, so that a network's captured data can be freed once that section has passed it. */
  const view = <T>(read: (network: Network) => T) =>
    pool.view(networks, (network) => (includes(network.id, network.vrf) ? read(network) : undefined));
  const added = view((network) => [networkAdded(network)]);
  function* listed(all: Iterable<CapturedContainer>) {
    for (const each of all) yield includes(each.id, each.vrf) ? [each] : undefined;
  }

  return {
    networks: (function* () {
      yield* records(listed(containers), containerRecord);
      yield* records(added, networkRecord);
      for (const deletion of deleted) yield deletedRecord(deletion, now);
    })(),
    reservations: records(
      view((network) => (network.reservations.size > 0 ? reservationEventsOf(capture(network)) : undefined)),
      reservationRecord,
    ),
    allocations: records(
      view((network) => (network.count > 0 ? allocationEventsOf(capture(network)) : undefined)),
      (event: IpAllocated) => allocationRecord(event, ids.ofEvent(event)),
    ),
    released: records(
      view((network) => (network.released?.isEmpty === false ? coolingEventsOf(capture(network)) : undefined)),
      (event: IpCooling) => releasedRecord(event, now),
    ),
  };
}

function allBlocksOf(pool: AddressSpace, now: number) {
  const containers = joined(pool.tree.vrfs.map((vrf) => pool.tree.inVrf(vrf)));
  return { networks: pool.ordered(), containers, deleted: pool.deleted.at(now) };
}

/** Looks among the containers and deletions too, because the network may have changed since the caller found its ID. */
function blocksWithId(pool: AddressSpace, now: number, id: string) {
  const listOf = <T>(found: T | undefined) => (found ? [found] : []);
  return {
    networks: listOf(pool.find(id)),
    containers: listOf(pool.tree.find(id)),
    deleted: listOf(pool.deleted.find(id, now)),
  };
}

/** After this many steps without a record, the export yields undefined so that the reader can pause. */
const IDLE_STEPS = 1000;

/** @param networks the events of each network, or undefined for a network that has none */
function* records<E>(
  networks: Iterable<Iterable<E> | undefined>,
  toRecord: (event: E) => object | undefined,
): Generator<object | undefined> {
  let idle = 0;
  for (const events of networks) {
    if (!events && ++idle % IDLE_STEPS === 0) yield undefined;
    for (const event of events ?? []) {
      const record = toRecord(event);
      if (record || ++idle % IDLE_STEPS === 0) yield record;
    }
  }
}

function networkRecord(event: NetworkAdded): object {
  const { network: id, vrf, cidr, gateway, at, updated_at = at } = event;
  const { flags: _, meta, expires_at, retired, ...settings } = networkSettingsOf(event); // `flags` is specific to this server
  return defined({
    id,
    vrf,
    cidr,
    gateway,
    ...settings,
    ...meta,
    retired: retired?.map((each) => ({ ip: each.ip, at: timeText(each.at) })),
    expires_at: timeText(expires_at),
    created_at: timeText(at),
    updated_at: timeText(updated_at),
  });
}

/** Exports a container. It shares its schema with networks, which requires `excluded` and `strategy`. */
function containerRecord({
  id,
  vrfField,
  cidrText: cidr,
  settings,
  created_at,
  updated_at,
}: CapturedContainer): object {
  const { meta, ...plain } = settings;
  const times = { created_at: timeText(created_at), updated_at: timeText(updated_at) };
  return { id, ...vrfField, cidr, kind: 'container', excluded: [], strategy: 'lowest', ...plain, ...meta, ...times };
}

/** Exports a deleted network or container, with its reservations, as one record, because an import must handle them together. */
function deletedRecord({ at, kept: { since = at, until, events } }: Deletion, now: number): object {
  const state = addressSpaceOf(events);
  const networks = [...state.networks];
  const containers = [...state.tree.containers];
  const [record] = [...containers.map(containerRecord), ...networks.map((each) => networkRecord(networkAdded(each)))];
  const reservations = networks.flatMap((network) => [...reservationEventsOf(capture(network))]);
  const current = reservations.filter(({ expires_at = Number.POSITIVE_INFINITY }) => expires_at > now);
  return defined({
    ...record,
    deleted_at: timeText(since),
    kept_until: timeText(until),
    reservations: current.length === 0 ? undefined : current.map(reservationRecord),
  });
}

function reservationRecord(event: ReservationAdded): object {
  const { reservation: id, range, reason, kind, owner, vm_id, nic, expires_at, at } = event;
  return defined({
    id,
    ...placeOf(event),
    range,
    reason,
    kind,
    owner,
    ...(vm_id === undefined ? {} : ownerRecord({ vm_id, nic: nic ?? '' })),
    created_at: timeText(at),
    expires_at: timeText(expires_at),
  });
}

function allocationRecord(event: IpAllocated, id: string): object {
  const { ip, end_ip, at } = event;
  // Omit `allocated_by`, `epoch`, and `running_since`, because they refer to tokens and hosts, which an export does not contain.
  const {
    expires_at,
    missing_since,
    allocated_by: _,
    epoch: __,
    running_since: ___,
    meta,
    ...attributes
  } = attributesOf(event);
  return defined({
    id,
    ...placeOf(event),
    ip,
    end_ip,
    ...ownerRecord(event),
    ...attributes,
    ...meta,
    allocated_at: timeText(at),
    expires_at: timeText(expires_at),
    missing_since: timeText(missing_since),
  });
}

/** Returns undefined if the address is no longer cooling or sticky. */
function releasedRecord(event: IpCooling, now: number): object | undefined {
  const { ip, end_ip, cooling_until = 0, sticky_until = 0, superseded } = event;
  const isCooling = cooling_until > now;
  const isSticky = sticky_until > now && !superseded;
  if (!isCooling && !isSticky) return undefined;
  return defined({
    ...placeOf(event),
    ip,
    end_ip,
    ...ownerRecord(event),
    cooling_until: isCooling ? timeText(cooling_until) : undefined,
    sticky_until: isSticky ? timeText(sticky_until) : undefined,
    superseded,
  });
}

function placeOf({ network, vrf }: EventNetwork): EventNetwork {
  return vrf === undefined ? { network } : { network, vrf };
}

function ownerRecord({ vm_id, nic, key }: Owner): object {
  return { vm_id: vm_id === '' ? undefined : vm_id, nic: nic === '' ? undefined : nic, idempotency_key: key };
}

function timeText(at: number | undefined): string | undefined {
  return at === undefined ? undefined : new Date(at).toISOString();
}

function defined(record: Readonly<Record<string, unknown>>): object {
  const written: Record<string, unknown> = {};
  for (const name in record) if (record[name] !== undefined) written[name] = record[name];
  return written;
}
