import { formatAddress } from '../net/address.ts';
import { type Allocation, identityOf, ownerKey, ownerOf } from './allocation.ts';
import type { Container } from './tree/container.ts';
import type {
  ContainerChanged,
  InNetwork,
  IpAllocated,
  IpCooling,
  Restorable,
  NetworkAdded,
  Origin,
  PoolEvent,
  ReservationAdded,
} from './events.ts';
import type { CoolingSpan } from './space/cooling-span.ts';
import { SNAPSHOT_ACTOR } from './creator.ts';
import type { Network } from './network.ts';
import { regionsOf } from './space/network-pools.ts';
import { AddressSpace } from './address-space.ts';
import type { Reservation } from './reservation.ts';
import type { Block } from './tree/tree.ts';

const SNAPSHOT: Omit<Origin, 'at'> = { actor: SNAPSHOT_ACTOR, request_id: '' };

/**
 * The shortest history that leads to the current state: applied to an empty pool, it gives an equal pool.
 *
 * The state is that of the moment of the call. The events are created one by one as they are read, so that a caller can spread
 * the work while the pool changes. {@link ./table/snapshot-view.ts} says what that costs.
 */
export function snapshotOf(pool: AddressSpace): Iterable<PoolEvent> {
  const parts = [...pool.networks].map((network) => ({
    ...partsOf(network),
    cursors: regionsOf(network).flatMap(({ cursor }) => cursor.last ?? []),
  }));
  const containers = [...pool.tree.containers].map(containerAdded);
  const { time } = pool;
  const deleted = pool.deleted.at(time);
  return (function* () {
    yield* deleted; // first: others may have their addresses
    yield* containers;
    for (const { added, where, text, cursors, reservations, allocations, coolingOnly, returnable } of parts) {
      yield added;
      for (const reservation of reservations) yield reserved(where, text, reservation);
      // `requested`, so that they leave an unset cursor unset.
      const requested = added.pools || cursors.length === 0 ? { requested: true as const } : undefined;
      for (const allocation of allocations) yield allocated(where, text, allocation, requested);
      yield* coolingEvents(where, text, coolingOnly, returnable);
      for (const cursor of cursors) yield { type: 'cursor_moved', ...where, ip: text(cursor) };
    }
    if (time > 0) yield { type: 'time_told', at: time };
  })();
}

/**
 * The state that events alone lead to. The response to a request that adds something comes from it: another node may have removed
 * that from the shared state by then.
 */
export function stateOf(events: readonly PoolEvent[]): AddressSpace {
  const pool = new AddressSpace();
  for (const event of events) pool.apply(event);
  return pool;
}

/** A network at the moment of the call, as the events of a snapshot; everything in the order of addresses. */
export function snapshotPartsOf(network: Network) {
  const { added, where, text, reservations, allocations, coolingOnly, returnable } = partsOf(network);
  return {
    added,
    reservations: mapped(inOrder(reservations, byFirst), (each) => reserved(where, text, each)),
    allocations: mapped(allocations, (each) => allocated(where, text, each, undefined)),
    cooling: coolingEvents(where, text, coolingOnly, inOrder(returnable, byOffset)),
  };
}

/** What restores a network or container once it is removed, as its removal carries it. @param ms for how long; 0: nothing does */
export function restorableFor(block: Block, ms: number, { at }: Origin): { readonly kept: Restorable } | undefined {
  if (ms === 0) return undefined;
  const until = at + ms;
  if (block.kind === 'container') return { kept: { until, events: [containerAdded(block)] } };
  const [where, text] = [whereOf(block), writer(block)];
  const reservations = [...block.reservations.values()].map((each) => reserved(where, text, each));
  return { kept: { until, events: [networkAdded(block), ...reservations] } };
}

/** Of the moment of the call; events are made of it when they are read. */
function partsOf(network: Network) {
  return {
    added: networkAdded(network),
    where: whereOf(network),
    text: writer(network),
    reservations: [...network.reservations.values()],
    allocations: network.snapshotView(),
    coolingOnly: network.released?.coolingOnly() ?? [],
    returnable: network.released?.returnable() ?? [],
  };
}

function* coolingEvents(
  where: InNetwork,
  text: Text,
  coolingOnly: Iterable<CoolingSpan>,
  returnable: Iterable<CoolingSpan>,
) {
  for (const span of coolingOnly) yield { ...coolingEvent(where, text, span), superseded: true as const };
  for (const span of returnable) yield coolingEvent(where, text, span);
}

/** Sorts when it is read: a server does not wait for it. */
function* inOrder<T>(items: T[], compare: (a: T, b: T) => number): Generator<T> {
  yield* items.sort(compare);
}

const byFirst = (a: Reservation, b: Reservation) => compare(a.first, b.first) || compare(a.id, b.id);
/** Several owners may get the same address back. */
const byOffset = (a: CoolingSpan, b: CoolingSpan) =>
  compare(a.offset, b.offset) || compare(ownerKey(a) ?? '', ownerKey(b) ?? '');

function compare<T extends bigint | string>(a: T, b: T): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

function* mapped<T, R>(items: Iterable<T>, convert: (item: T) => R): Generator<R> {
  for (const item of items) yield convert(item);
}

/** Writes offsets as addresses, even after the network has changed or is removed. */
type Text = (offset: bigint) => string;

function writer({ origin, cidr: { family } }: Network): Text {
  return (offset) => formatAddress(family, origin + offset);
}

function whereOf({ id, vrfField }: Network): InNetwork {
  return { network: id, ...vrfField };
}

/** The event that adds a network as it is now. */
export function networkAdded(network: Network): NetworkAdded {
  const { id, vrfField, cidrText, gatewayText, settings, created_at, updated_at, created_by } = network;
  return {
    type: 'network_added',
    network: id,
    ...vrfField,
    cidr: cidrText,
    ...(gatewayText === undefined ? {} : { gateway: gatewayText }),
    ...settings,
    ...SNAPSHOT,
    ...(created_by !== undefined && { actor: created_by }),
    at: created_at,
    ...(updated_at === created_at ? {} : { updated_at }),
  };
}

function containerAdded(container: Container): ContainerChanged {
  const { id, vrfField, cidrText, settings, created_at, updated_at, created_by } = container;
  return {
    type: 'container_added',
    network: id,
    ...vrfField,
    cidr: cidrText,
    ...settings,
    ...SNAPSHOT,
    ...(created_by !== undefined && { actor: created_by }),
    at: created_at,
    ...(updated_at === created_at ? {} : { updated_at }),
  };
}

function reserved(where: InNetwork, text: Text, reservation: Reservation): ReservationAdded {
  const { id, first, last, reason, owner, expires_at, created_at } = reservation;
  return {
    type: 'reservation_added',
    ...where,
    reservation: id,
    range: first === last ? text(first) : `${text(first)}-${text(last)}`,
    reason,
    ...owner,
    ...(expires_at === undefined ? {} : { expires_at }),
    ...SNAPSHOT,
    at: created_at,
  };
}

function allocated(
  where: InNetwork,
  text: Text,
  allocation: Allocation,
  requested: { readonly requested: true } | undefined,
): IpAllocated {
  return {
    type: 'ip_allocated',
    ...where,
    ...place(text, allocation),
    ...identityOf(allocation),
    ...ownerOf(allocation),
    ...allocation.attributes,
    ...requested,
    ...SNAPSHOT,
    at: allocation.allocated_at,
  };
}

function coolingEvent(where: InNetwork, text: Text, released: CoolingSpan): IpCooling {
  const { cooling_until, sticky_until } = released;
  return {
    type: 'ip_remembered',
    ...where,
    ...place(text, released),
    ...ownerOf(released),
    ...(cooling_until > 0 ? { cooling_until } : {}),
    ...(sticky_until > 0 ? { sticky_until } : {}),
  };
}

function place(text: Text, { offset, last }: { readonly offset: bigint; readonly last: bigint }) {
  return offset === last ? { ip: text(offset) } : { ip: text(offset), end_ip: text(last) };
}
