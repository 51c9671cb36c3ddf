import { formatAddress } from '../../../base/net/address.ts';
import { type Allocation, identityOf, ownerKey, ownerOf } from '../allocation/allocation.ts';
import type {
  ContainerChanged,
  EventNetwork,
  IpAllocated,
  IpCooling,
  Restorable,
  NetworkAdded,
  Origin,
  PoolEvent,
  ReservationAdded,
} from '../events/events.ts';
import type { CoolingSpan } from '../space/cooling-span.ts';
import { SNAPSHOT_ACTOR } from '../network/creator.ts';
import type { Network } from '../network/network.ts';
import {
  capture,
  captureContainers,
  type CapturedContainer,
  type CapturedNetwork,
  type NetworkHead,
} from './captured-network.ts';
import { AddressSpace } from '../address-space.ts';
import type { Reservation } from '../reservation/reservation.ts';
import { withKind } from '../reservation/reservation-kind.ts';
import type { Block } from '../tree/tree.ts';

const SNAPSHOT: Omit<Origin, 'at'> = { actor: SNAPSHOT_ACTOR, request_id: '' };

/**
 * Returns events that rebuild the current state when applied to an empty address space.
 *
 * The events describe the state at the time of the call. They are created lazily, so that the caller can spread out the work while the
 * state changes. {@link ./network-views.ts} and {@link ../table/snapshot-view.ts} describe the cost of this.
 */
export function snapshotOf(pool: AddressSpace): Iterable<PoolEvent> {
  const captured = pool.view([...pool.networks], capture);
  const containers = captureContainers([...pool.tree.containers]);
  const { time } = pool;
  const deleted = pool.deleted.at(time);
  return (function* () {
    yield* deleted; // first, because other networks may now use their addresses
    for (const container of containers) yield containerAdded(container);
    for (const network of captured) {
      const { cursors, reservations, allocations, coolingOnly, returnable } = network;
      const added = networkAdded(network);
      const where = whereOf(network);
      const text = writer(network);
      yield added;
      for (const reservation of reservations) yield reserved(where, text, reservation);
      // Mark the allocations as `requested`, so that replaying them does not set a cursor that was unset.
      const requested = added.pools || cursors.length === 0 ? { requested: true as const } : undefined;
      for (const allocation of allocations) yield allocated(where, text, allocation, requested);
      yield* coolingEvents(where, text, coolingOnly, returnable);
      for (const cursor of cursors) yield { type: 'cursor_moved', ...where, ip: text(cursor) };
    }
    if (time > 0) yield { type: 'time_told', at: time };
  })();
}

/**
 * Builds a new address space from these events alone. A request that adds something uses the result for its response, because another node
 * may already have removed the new object from the shared state.
 */
export function addressSpaceOf(events: readonly PoolEvent[]): AddressSpace {
  const pool = new AddressSpace();
  for (const event of events) pool.apply(event);
  return pool;
}

/**
 * Returns the snapshot events of one network as it is at the time of the call, grouped by type. The reservations and allocations are in
 * address order.
 */
export function snapshotPartsOf(network: Network) {
  const captured = capture(network);
  return {
    added: networkAdded(captured),
    reservations: reservationEventsOf(captured),
    allocations: allocationEventsOf(captured),
    cooling: coolingEventsOf(captured),
  };
}

export function* reservationEventsOf(network: CapturedNetwork): Generator<ReservationAdded> {
  const where = whereOf(network);
  const text = writer(network);
  for (const each of network.reservations.toSorted(byFirst)) yield reserved(where, text, each);
}

export function* allocationEventsOf(network: CapturedNetwork): Generator<IpAllocated> {
  const where = whereOf(network);
  const text = writer(network);
  for (const each of network.allocations) yield allocated(where, text, each, undefined);
}

export function* coolingEventsOf(network: CapturedNetwork): Generator<IpCooling> {
  yield* coolingEvents(whereOf(network), writer(network), network.coolingOnly, network.returnable.toSorted(byOffset));
}

/**
 * Returns the `kept` field of a removal event, from which the network or container can be restored.
 *
 * @param ms how long it can be restored; with 0, the result is undefined
 */
export function restorableFor(block: Block, ms: number, { at }: Origin): { readonly kept: Restorable } | undefined {
  return ms === 0 ? undefined : { kept: { until: at + ms, events: blockEventsOf(block) } };
}

/** The events that recreate a network or container, with its reservations but without its allocations. */
export function blockEventsOf(block: Block): Restorable['events'] {
  if (block.kind === 'container') return [containerAdded(block)];
  const where = whereOf(block);
  const text = writer(block);
  const reservations = [...block.reservations.values()].map((each) => reserved(where, text, each));
  return [networkAdded(block), ...reservations];
}

function* coolingEvents(
  where: EventNetwork,
  text: Text,
  coolingOnly: Iterable<CoolingSpan>,
  returnable: Iterable<CoolingSpan>,
) {
  for (const span of coolingOnly) yield { ...coolingEvent(where, text, span), superseded: true as const };
  for (const span of returnable) yield coolingEvent(where, text, span);
}

const byFirst = (a: Reservation, b: Reservation) => compare(a.first, b.first) || compare(a.id, b.id);
/** Sorts by offset and then by owner, because one address may be sticky for several owners. */
const byOffset = (a: CoolingSpan, b: CoolingSpan) =>
  compare(a.offset, b.offset) || compare(ownerKey(a) ?? '', ownerKey(b) ?? '');

function compare<T extends bigint | string>(a: T, b: T): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/** Formats an offset as an address. It keeps working after the network has changed or been removed. */
type Text = (offset: bigint) => string;

function writer({ origin, cidr: { family } }: NetworkHead): Text {
  return (offset) => formatAddress(family, origin + offset);
}

function whereOf({ id, vrfField }: NetworkHead): EventNetwork {
  return { network: id, ...vrfField };
}

/** The event that adds a network as it is now. */
export function networkAdded(network: NetworkHead): NetworkAdded {
  const { id, vrfField, cidrText, gatewayText, settings } = network;
  return {
    type: 'network_added',
    network: id,
    ...vrfField,
    cidr: cidrText,
    ...(gatewayText === undefined ? {} : { gateway: gatewayText }),
    ...settings,
    ...creationOf(network),
  };
}

function containerAdded(container: CapturedContainer): ContainerChanged {
  const { id, vrfField, cidrText, settings } = container;
  return {
    type: 'container_added',
    network: id,
    ...vrfField,
    cidr: cidrText,
    ...settings,
    ...creationOf(container),
  };
}

function creationOf({ created_at, updated_at, created_by }: NetworkHead | CapturedContainer) {
  return {
    ...SNAPSHOT,
    ...(created_by !== undefined && { actor: created_by }),
    at: created_at,
    ...(updated_at === created_at ? {} : { updated_at }),
  };
}

function reserved(where: EventNetwork, text: Text, reservation: Reservation): ReservationAdded {
  const { id, first, last, reason, responsible, held_for, held_macs, owner, expires_at, created_at } = reservation;
  return withKind<ReservationAdded>(reservation.kind, {
    type: 'reservation_added',
    ...where,
    reservation: id,
    range: first === last ? text(first) : `${text(first)}-${text(last)}`,
    reason,
    ...(responsible !== undefined && { owner: responsible }),
    ...(held_for && { held_for }),
    ...(held_macs && { held_macs }),
    ...(reservation.charged_to !== undefined && { charged_to: reservation.charged_to }),
    ...owner,
    ...(expires_at === undefined ? {} : { expires_at }),
    ...SNAPSHOT,
    at: created_at,
  });
}

function allocated(
  where: EventNetwork,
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

function coolingEvent(where: EventNetwork, text: Text, released: CoolingSpan): IpCooling {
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
