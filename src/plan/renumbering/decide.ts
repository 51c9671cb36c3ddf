import { PoolError } from '../../errors.ts';
import type { Allocation } from '../../pool/allocation.ts';
import { decideUpdateNetwork } from '../../pool/decide/network.ts';
import type { Origin, PoolEvent } from '../../pool/events.ts';
import type { Network } from '../../pool/network.ts';
import { refuseInactive, statusOf } from '../../pool/network-status.ts';
import type { AddressSpace } from '../../pool/address-space.ts';
import { decideReleaseTwin, findTwin } from './addresses.ts';
import type { Renumbering, RenumberingEvent, RenumberingSet } from './events.ts';
import type { RenumberingTable } from './table.ts';

/** The events of one commit. */
export interface Step {
  readonly events: readonly PoolEvent[];
  readonly also: readonly RenumberingEvent[];
}

export const NO_STEP = { events: [], also: [] } as const;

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
export function decideStart(pool: AddressSpace, table: RenumberingTable, start: Start, origin: Origin): Step {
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

/** Changes a renumbering together with events of the pool. Without events and without a difference, there is nothing to commit. */
export function decideChange(
  before: Renumbering,
  change: Partial<Renumbering>,
  origin: Origin,
  events: readonly PoolEvent[] = [],
): Step {
  const isSame = Object.entries(change).every(([name, value]) => before[name as keyof Renumbering] === value);
  return isSame && events.length === 0 ? NO_STEP : { events, also: [toEvent({ ...before, ...change }, origin)] };
}

/** Releases those of some old addresses whose VMs have a new one. The last one completes the renumbering. */
export function decideMoved(
  pool: AddressSpace,
  renumbering: Renumbering,
  old: readonly Allocation[],
  origin: Origin,
): Step {
  const [network, target] = [pool.network(renumbering.source), pool.find(renumbering.target)];
  const events = target ? old.flatMap((allocation) => decideReleaseTwin({ network, allocation }, target, origin)) : [];
  const count = events.filter(({ type }) => type === 'ip_released').length;
  const end = count === network.count ? ({ status: 'completed', problem: undefined } as const) : {};
  return decideChange(renumbering, { moved: renumbering.moved + count, ...end }, origin, events);
}

/** Releases the new addresses that belong to some old ones. */
export function decideUndo(
  pool: AddressSpace,
  renumbering: Renumbering,
  old: readonly Allocation[],
  origin: Origin,
): Step {
  const [source, network] = [pool.network(renumbering.source), pool.find(renumbering.target)];
  if (!network) return NO_STEP;
  const twins = old.flatMap((allocation) => findTwin(network, { network: source, allocation }) ?? []);
  const events = twins.flatMap((allocation) => decideReleaseTwin({ network, allocation }, source, origin));
  return decideChange(renumbering, {}, origin, events);
}

/** Ends an abort. The source is active again, unless an operator has chosen its status. */
export function decideAborted(pool: AddressSpace, renumbering: Renumbering, origin: Origin): Step {
  const source = pool.network(renumbering.source);
  const isOurs = renumbering.was_active && statusOf(source.settings) === 'deprecated';
  const events = isOurs ? decideUpdateNetwork(pool, source, { drain: false }, origin) : [];
  return decideChange(renumbering, { status: 'aborted', problem: undefined }, origin, events);
}

/** @throws PoolError `renumbering_conflict` unless it is running or paused */
export function requireRunningOrPaused(renumbering: Renumbering): void {
  if (canChange(renumbering)) return;
  const { source, status } = renumbering;
  throw conflict(source, `The renumbering of network ${source} is ${status}: start a new one instead`);
}

/** @throws PoolError `renumbering_conflict` when one of some networks is part of a renumbering that is under way */
export function refuseRenumbering({ partners }: RenumberingTable, ids: readonly string[]): void {
  const id = ids.find((each) => partners.has(each));
  if (id === undefined) return;
  throw conflict(id, `Network ${id} is part of a renumbering: complete or abort it first (ippool renumber list)`);
}

/**
 * After a split, a merge, or a move, a forwarded request would miss the address of its VM.
 *
 * @throws PoolError `renumbering_conflict` when requests are forwarded to one of some networks
 */
export function refuseForwardedTo({ all }: RenumberingTable, ids: readonly string[]): void {
  const id = [...all.values()].find(({ target }) => ids.includes(target))?.target;
  if (id === undefined) return;
  const remedy = 'point the hooks at this network, then delete the renumbering (ippool renumber list)';
  throw conflict(id, `A renumbering still forwards requests to network ${id}: ${remedy}`);
}

/** A typo in the year would release every old address at once. @throws PoolError `invalid_request` */
export function refusePast(release_at: number | undefined, { at }: Origin): void {
  if (release_at === undefined || release_at > at) return;
  throw new PoolError('invalid_request', 'release_at is invalid: it must be in the future', { field: 'release_at' });
}

/** An abort could not tell an address that a VM had before from one that the renumbering has allocated. */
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

/** Without undefined members, as it is after a replay. */
function toEvent({ release_at, problem, ...facts }: Renumbering, origin: Origin): RenumberingSet {
  const optional = { ...(release_at !== undefined && { release_at }), ...(problem !== undefined && { problem }) };
  return { type: 'renumbering_set', ...facts, ...optional, ...origin };
}

function conflict(network: string, text: string): PoolError {
  return new PoolError('renumbering_conflict', text, { network });
}
