import { PoolError } from '../../../base/errors.ts';
import { newId, numbersFrom } from '../../../core/engine/id.ts';
import type { Allocation } from '../../../core/pool/allocation/allocation.ts';
import { decideUpdateNetwork } from '../../../core/pool/decide/network.ts';
import type { Origin, PoolEvent } from '../../../core/pool/events/events.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { networkStatusOf, refuseInactive } from '../../../core/pool/network/network-status.ts';
import type { AddressSpace } from '../../../core/pool/address-space.ts';
import { decideReleaseTwin, findTwin } from '../../../core/renumbering/addresses.ts';
import type { Renumbering, RenumberingEvent, RenumberingSet } from '../../../core/renumbering/events.ts';
import type { RenumberingTable } from '../../../core/renumbering/table.ts';

/** The events of one commit. */
export interface RenumberingCommit {
  readonly events: readonly PoolEvent[];
  readonly also: readonly RenumberingEvent[];
}

export const NO_STEP = { events: [], also: [] } as const;

/** The reason of the reservations that an abort leaves. */
const ABORTED = 'From an aborted renumbering; the guest may already be using it';

interface Start {
  readonly source: Network;
  readonly target: Network;
  /** Milliseconds since 1970. */
  readonly release_at: number | undefined;
}

/**
 * Starts a renumbering, and deprecates its source. Repeating the request changes nothing.
 *
 * @throws PoolError `invalid_request`, `renumbering_conflict`; `network_draining` unless the target is active
 */
export function decideStart(
  pool: AddressSpace,
  table: RenumberingTable,
  start: Start,
  origin: Origin,
): RenumberingCommit {
  const { source, target, release_at } = start;
  if (source === target || source.cidr.family !== target.cidr.family) {
    const text = `to is invalid: it must be an IPv${source.cidr.family} network other than ${source.cidrText}`;
    throw new PoolError('invalid_request', text, { field: 'to' });
  }

  const known = table.all.get(source.id);
  if (known?.target === target.id && known.release_at === release_at && canChange(known)) return NO_STEP;

  refusePast(release_at, origin);
  refuseRenumbering(table, [source.id, target.id]);
  if (known && known.target !== target.id) {
    const remedy = `delete that renumbering first (ippool renumber delete ${source.id})`;
    throw conflict(source.id, `An earlier renumbering forwards requests for ${source.cidrText} elsewhere: ${remedy}`);
  }
  refuseInactive(target);
  refuseTwins(source, target);

  const was_active = !source.settings.drain;
  const facts = {
    source: source.id,
    target: target.id,
    vrf: source.vrf,
    created_at: origin.at,
    release_at,
    was_active,
  };
  return {
    events: decideUpdateNetwork(pool, source, { drain: true }, origin),
    also: [toEvent({ ...facts, status: 'running', moved: 0 }, origin)],
  };
}

/** Updates a renumbering in the same commit as some events of the pool. Returns `NO_STEP` if there are no events and nothing changes. */
export function decideChange(
  before: Renumbering,
  change: Partial<Renumbering>,
  origin: Origin,
  events: readonly PoolEvent[] = [],
): RenumberingCommit {
  const isSame = Object.entries(change).every(([name, value]) => before[name as keyof Renumbering] === value);
  return isSame && events.length === 0 ? NO_STEP : { events, also: [toEvent({ ...before, ...change }, origin)] };
}

/** Releases each address in `old` whose VM has a new address. Releasing the last address of the source completes the renumbering. */
export function decideMoved(
  pool: AddressSpace,
  renumbering: Renumbering,
  old: readonly Allocation[],
  origin: Origin,
): RenumberingCommit {
  const network = pool.network(renumbering.source);
  const target = pool.find(renumbering.target);
  const events = target ? old.flatMap((allocation) => decideReleaseTwin({ network, allocation }, target, origin)) : [];
  const count = events.filter(({ type }) => type === 'ip_released').length;
  const end = count === network.count ? ({ status: 'completed', problem: undefined } as const) : {};
  return decideChange(renumbering, { moved: renumbering.moved + count, ...end }, origin, events);
}

/**
 * Releases the new addresses that correspond to the addresses in `old`. A guest may have been configured without a confirmation, so each
 * address stays reserved for its VM until the renumbering is deleted.
 */
export function decideUndo(
  pool: AddressSpace,
  renumbering: Renumbering,
  old: readonly Allocation[],
  origin: Origin,
): RenumberingCommit {
  const source = pool.network(renumbering.source);
  const network = pool.find(renumbering.target);
  if (!network) return NO_STEP;
  const twins = old.flatMap((allocation) => findTwin(network, { network: source, allocation }) ?? []);
  const events = twins.flatMap((allocation) => [
    ...decideReleaseTwin({ network, allocation }, source, origin),
    ...reserveUndone(renumbering, network, allocation, origin),
  ]);
  return decideChange(renumbering, {}, origin, events);
}

function reserveUndone(
  renumbering: Renumbering,
  network: Network,
  allocation: Allocation,
  origin: Origin,
): PoolEvent[] {
  const { offset: first, last, vm_id, nic } = allocation;
  const existing = [...network.reservationIndex.overlapping({ first, last })];
  if (existing.some(({ kind }) => kind !== 'hold' && kind !== 'host')) return [];

  const reservation = undoneIdOf(renumbering, network.ipAt(first));
  const range = first === last ? network.ipAt(first) : `${network.ipAt(first)}-${network.ipAt(last)}`;
  const facts = { network: network.id, ...network.vrfField, reservation, range, reason: ABORTED, vm_id, nic };
  return [{ type: 'reservation_added', ...facts, ...origin }];
}

/** The ID tells the reservations of one renumbering from those of another with the same target. */
function undoneIdOf({ source }: Renumbering, ip: string): string {
  return newId('res', numbersFrom(`${source} ${ip}`));
}

/** Returns the IDs of the reservations that an abort has left in the target. */
export function undoneIn(target: Network, renumbering: Renumbering): string[] {
  return [...target.reservations.values()]
    .filter(({ id, first }) => id === undoneIdOf(renumbering, target.ipAt(first)))
    .map(({ id }) => id);
}

/** Finishes an abort. The source network becomes active again, unless an operator has set its status. */
export function decideAborted(pool: AddressSpace, renumbering: Renumbering, origin: Origin): RenumberingCommit {
  const source = pool.network(renumbering.source);
  const isOurs = renumbering.was_active && networkStatusOf(source.settings) === 'deprecated';
  const events = isOurs ? decideUpdateNetwork(pool, source, { drain: false }, origin) : [];
  return decideChange(renumbering, { status: 'aborted', problem: undefined }, origin, events);
}

/** @throws PoolError `renumbering_conflict` unless the renumbering is running or paused */
export function requireRunningOrPaused(renumbering: Renumbering): void {
  if (canChange(renumbering)) return;
  const { source, status } = renumbering;
  throw conflict(source, `The renumbering of network ${source} is ${status}: start a new one instead`);
}

/** @throws PoolError `renumbering_conflict` if any of the networks is part of a renumbering that is under way */
export function refuseRenumbering({ partners }: RenumberingTable, ids: readonly string[]): void {
  const id = ids.find((each) => partners.has(each));
  if (id === undefined) return;
  throw conflict(id, `Network ${id} is part of a renumbering: complete or abort it first (ippool renumber list)`);
}

/**
 * Refuses to split, merge, or move the target of a renumbering, because a forwarded request would then miss the address of its VM.
 *
 * @throws PoolError `renumbering_conflict` if requests are forwarded to any of the networks
 */
export function refuseForwardedTo({ all }: RenumberingTable, ids: readonly string[]): void {
  const id = [...all.values()].find(({ target }) => ids.includes(target))?.target;
  if (id === undefined) return;
  const remedy = 'point the hooks at this network, then delete the renumbering (ippool renumber list)';
  throw conflict(id, `A renumbering still forwards requests to network ${id}: ${remedy}`);
}

/** Refuses a time in the past: a typo in the year would release every old address at once. @throws PoolError `invalid_request` */
export function refusePast(release_at: number | undefined, { at }: Origin): void {
  if (release_at === undefined || release_at > at) return;
  throw new PoolError('invalid_request', 'release_at is invalid: it must be in the future', { field: 'release_at' });
}

/**
 * Refuses to start if a NIC already has addresses in both networks. An abort releases the addresses that the renumbering added to the new
 * network, and could not tell them from the address that the NIC already had there.
 */
function refuseTwins(source: Network, target: Network): void {
  const [smaller, larger] = source.count < target.count ? [source, target] : [target, source];
  for (const allocation of smaller.allocations()) {
    if (!findTwin(larger, { network: smaller, allocation })) continue;
    throw conflict(source.id, `${allocation.vm_id} already has addresses in both networks: release one of them first`);
  }
}

function canChange({ status }: Renumbering): boolean {
  return status === 'running' || status === 'paused';
}

/** Omits undefined fields, so that the event is identical to its replayed form. */
function toEvent({ release_at, problem, ...facts }: Renumbering, origin: Origin): RenumberingSet {
  const optional = { ...(release_at !== undefined && { release_at }), ...(problem !== undefined && { problem }) };
  return { type: 'renumbering_set', ...facts, ...optional, ...origin };
}

function conflict(network: string, text: string): PoolError {
  return new PoolError('renumbering_conflict', text, { network });
}
