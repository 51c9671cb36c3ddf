import type { Delivered } from './delivered.ts';
import { parseAddress } from '../net/address.ts';
import { DEFAULT_VRF } from '../net/vrf.ts';
import type { StoredHours } from '../pool/use-by-hour.ts';
import { isSameVm } from '../pool/normalize.ts';
import { isMove, otherNetworksOf } from '../pool/reshape-event.ts';
import type { IsAbandoned } from '../time-slicer.ts';
import type { DomainEvent } from './reducers.ts';

/** A recorded event. */
export interface Recorded {
  /** Number of its record, as text. */
  readonly id: string;
  readonly event: DomainEvent;
}

/** The subject of an event; one match is enough. */
export interface About {
  readonly ip?: string;
  /** The stored id of an allocation. */
  readonly id?: string;
  readonly network?: string;
  /** Its `range` or `cidr`, as written. */
  readonly texts: readonly string[];
}

/** Networks, and all networks of some VRFs, each with the time from which on its events count; milliseconds since 1970. */
export interface Within {
  readonly networks: ReadonlyMap<string, number>;
  readonly vrfs: ReadonlyMap<string, number>;
}

/** Which networks and types a search is for. Only these networks are read, whatever happens in others. */
export interface Where {
  readonly network?: string;
  /** Undefined: every network, and what belongs to none. */
  readonly within?: Within;
  readonly types?: readonly string[];
}

/** A search. An event must match all fields that are set. Addresses are canonical text. */
export interface HistoryQuery extends Where {
  /** The event's address, or one inside its range. */
  readonly ip?: string;
  /** The spelling of a UUID does not matter. */
  readonly vm_id?: string;
  /** In lowercase. */
  readonly linked_uuid?: string;
  /** Whether the moves of networks to other VRFs match `ip` and `vm_id`: their events do not list the allocations. */
  readonly withMoves?: boolean;
  /** Undefined: every VRF. */
  readonly vrf?: string;
  readonly about?: About;
  /** Who made the change; empty: events without an actor. */
  readonly actor?: string;
  readonly request_id?: string;
  /** Milliseconds since 1970, both included. */
  readonly since?: number;
  readonly until?: number;
  /** Only records that are older than the one with this id. */
  readonly after?: string;
}

/** The use of each network in a part of the history that no longer changes. */
export interface PartOfUse {
  /** Time of its oldest event; milliseconds since 1970. */
  readonly from: number;
  /** The position of its last commit. */
  readonly until: string;
  readonly use: Iterable<StoredHours>;
}

/** All committed events, newest first. An iteration that ends early closes its files. */
export interface History {
  /** @param isAbandoned ends the search before it reads another file or archived chunk */
  search(query: HistoryQuery, isAbandoned?: IsAbandoned): AsyncIterable<Recorded>;
  /**
   * Everything after a position and up to what has been delivered here, oldest first, commit by commit, with source
   * `replay`. The id of a record is not a position: on a journal, and in memory, a position is the id of the last record of
   * a commit, written with a fixed width; in etcd, ids are keys of records and a position is the revision that put them.
   *
   * @param position undefined: from the oldest commit that is kept
   * @param where may leave out whatever does not match, or reduce an event of another type to its type
   * @param gaps what to do where a repair has left a gap. By default, it is skipped only if no position is given
   * @throws PoolError `position_gone` when the history does not go back that far
   */
  after(position?: string, where?: Where, gaps?: 'skip' | 'refuse'): AsyncIterable<Delivered>;
  /** The use by hour, oldest part first, up to where {@link after} is faster. Nothing is missing in between. */
  use(): AsyncIterable<PartOfUse>;
  /** The id of the record of a delivered event. @param place of the event in its delivery, from 0 */
  idOf(delivered: Pick<Delivered, 'position' | 'events'>, place: number): string;
  /**
   * A position after which a record is delivered, with everything behind it. The first delivery may begin with earlier ones: see
   * {@link isBehind}.
   */
  positionBefore(id: string): string;
  /** Whether a text has the format of a record id, even if the record no longer exists. */
  isId(text: string): boolean;
}

/** What led to a state: everything up to a position. */
export interface StateOrigin {
  readonly position: string;
  readonly history: History;
}

/** What led to a state that is restored. */
export interface Past {
  /** Number of its last record. */
  readonly last: number;
  /** How many records there are: one for each event. */
  readonly count: number;
  /** Passes on all commits, oldest first, several at a time. */
  readonly read: (receive: (commits: readonly Pick<Delivered, 'events'>[]) => Promise<void>) => Promise<void>;
}

/** Whether a text is the number of a record. */
export function isRecordNumber(text: string): boolean {
  return /^[1-9]\d{0,14}$/.test(text);
}

/** Whether the record of an id is newer than that of another one. */
export function isBehind(id: string, other: string): boolean {
  const [[record = 0, place = 0], [otherRecord = 0, otherPlace = 0]] = [
    id.split('-').map(Number),
    other.split('-').map(Number),
  ];
  return record === otherRecord ? place > otherPlace : record > otherRecord;
}

/** The id of a record in a history whose positions are numbers of records: the last event of a delivery has its number. */
export function numberedId({ position, events }: Pick<Delivered, 'position' | 'events'>, place: number): string {
  return String(Number(position) + 1 + place - events.length);
}

/** Whether an event matches a query; ignores `after`. */
export function matches(query: HistoryQuery, event: DomainEvent): boolean {
  const { type, at = Number.NaN, vm_id, from } = event;
  if (query.types && !query.types.includes(type)) return false;
  if (query.since !== undefined && !(at >= query.since)) return false;
  if (query.until !== undefined && !(at <= query.until)) return false;
  if (query.actor !== undefined && query.actor !== (event.actor ?? '')) return false;
  if (query.request_id !== undefined && query.request_id !== (event as { request_id?: string }).request_id)
    return false;
  if (query.linked_uuid !== undefined && query.linked_uuid !== event.linked_uuid) return false;
  if (!isLocated(query, event)) return false;
  if (query.withMoves && isMove(event)) return true;
  if (query.vm_id !== undefined && !isOfVm(query.vm_id, vm_id) && !isOfVm(query.vm_id, from?.vm_id)) return false;
  return query.ip === undefined || isAt(query.ip, event);
}

/** Whether one of the networks of an event matches the fields of a query that select networks. */
export function isLocated(query: HistoryQuery, event: DomainEvent): boolean {
  return isIn(query, event) || otherNetworksOf(event).some((other) => isIn(query, { ...event, cidr: '', ...other }));
}

function isIn({ network, vrf, within, about }: HistoryQuery, event: DomainEvent): boolean {
  if (network !== undefined && event.network !== network) return false;
  if (vrf !== undefined && (event.vrf ?? DEFAULT_VRF) !== vrf) return false;
  return (!within || isWithin(within, event)) && (!about || isAbout(about, event));
}

function isWithin({ networks, vrfs }: Within, { network, vrf = DEFAULT_VRF, at = Infinity }: DomainEvent): boolean {
  if (network === undefined) return false;
  return [networks.get(network), vrfs.get(vrf)].some((since) => since !== undefined && since <= at);
}

function isOfVm(wanted: string, vm_id: string | undefined): boolean {
  return vm_id !== undefined && isSameVm(wanted, vm_id);
}

/** Whether an event of a range, one with `end_ip`, includes an address. False for an event of one address. */
export function includesAddress({ ip = '', end_ip }: DomainEvent, address: string): boolean {
  if (end_ip === undefined) return false;
  const [first, last, value] = [parseAddress(ip), parseAddress(end_ip), parseAddress(address)];
  if (!first || !last || value?.family !== first.family) return false;
  return value.value >= first.value && value.value <= last.value;
}

function isAbout({ ip, id, network, texts }: About, event: DomainEvent): boolean {
  if (id !== undefined && event.id === id) return true;
  if (network !== undefined && event.network === network) return true;
  if (texts.some((text) => event.range === text || event.cidr === text)) return true;
  return ip !== undefined && isAt(ip, event);
}

function isAt(address: string, event: DomainEvent): boolean {
  return event.ip === address || includesAddress(event, address);
}
