import type { Delivered } from './delivered.ts';
import { parseAddress } from '../../base/net/address.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import type { StoredHours } from '../pool/network/use-by-hour.ts';
import { isSameHost, isSameVm } from '../pool/owner/normalize.ts';
import { isMove, otherNetworksOf } from '../pool/events/reshape-event.ts';
import type { IsAbandoned } from '../../base/timing/time-slicer.ts';
import type { DomainEvent } from './reducers.ts';

/** A recorded event. */
export interface Recorded {
  /** The ID of the event's record; see {@link History.idOf}. */
  readonly id: string;
  readonly event: DomainEvent;
}

/** Selects events by their subject. An event matches if any one of these fields matches. */
export interface EventSubjectFilter {
  readonly ip?: string;
  /** The stored id of an allocation. */
  readonly id?: string;
  readonly network?: string;
  /** Values to compare with the event's `range` or `cidr`, exactly as written. */
  readonly texts: readonly string[];
}

/** Restricts a search to some networks and some whole VRFs. Each maps to the earliest event time to include, in milliseconds since 1970. */
export interface Within {
  readonly networks: ReadonlyMap<string, number>;
  readonly vrfs: ReadonlyMap<string, number>;
}

/** Selects the networks and event types to search. Indexes let a store skip most events of the other networks. */
export interface Where {
  readonly network?: string;
  /** If undefined, the search covers every network, and also events that belong to no network. */
  readonly within?: Within;
  readonly types?: readonly string[];
}

/** A search. An event must match all fields that are set. Addresses are canonical text. */
export interface HistorySearch extends Where {
  /** Matches events for this address, or for a range that contains it. */
  readonly ip?: string;
  /** The VM's ID. A UUID matches in any spelling. */
  readonly vm_id?: string;
  /** The UUID of the domain that a VM is linked to, in lower case. */
  readonly linked_uuid?: string;
  /** Matches in any case, and with or without a trailing dot. */
  readonly hostname?: string;
  /** In canonical text. */
  readonly mac?: string;
  /** The event types to leave out. An indexed block is not read if all its events have these types and belong to no network. */
  readonly exceptTypes?: readonly string[];
  /** If true, events that move a network to another VRF match any `ip` and `vm_id`, because they do not list their allocations. */
  readonly withMoves?: boolean;
  /** If undefined, the search covers every VRF. */
  readonly vrf?: string;
  readonly about?: EventSubjectFilter;
  /** Who made the change. An empty string selects events without an actor. */
  readonly actor?: string;
  readonly request_id?: string;
  /** The start of the time range, which ends with `until`. Both are inclusive, in milliseconds since 1970. */
  readonly since?: number;
  readonly until?: number;
  /** Only records that are older than the one with this id. */
  readonly after?: string;
}

/** The hourly allocation and release counts of each network, for one finished part of the history. */
export interface PartOfUse {
  /** Time of its oldest event; milliseconds since 1970. */
  readonly from: number;
  /** The position of its last commit. */
  readonly until: string;
  readonly use: Iterable<StoredHours>;
}

/** The committed events that the store still keeps. A search yields them newest first. An iteration that ends early closes its files. */
export interface History {
  /** @param isAbandoned if it returns true, the search aborts before it reads the next file or archived chunk */
  search(query: HistorySearch, isAbandoned?: IsAbandoned): AsyncIterable<Recorded>;
  /**
   * Yields the commits after a position, oldest first and with source `replay`, up to the last commit delivered on this node.
   *
   * A record ID is not a position. In a journal and in memory, a position is the ID of a commit's last record, padded to a fixed width. In
   * a cluster, a record ID is a position followed by the event's index in its commit.
   *
   * @param position if undefined, starts with the oldest commit that is still kept
   * @param where a hint: the store may omit events that do not match, or strip events of other types down to their `type`
   * @param gaps whether to skip or refuse a gap that a repair has left. By default, gaps are skipped only if no position is given
   * @throws PoolError `position_gone` when the history does not go back that far
   */
  after(position?: string, where?: Where, gaps?: 'skip' | 'refuse'): AsyncIterable<Delivered>;
  /** Yields the hourly counts of the finished parts of the history, oldest first and without gaps. Read the rest with {@link after}. */
  use(): AsyncIterable<PartOfUse>;
  /** Returns the record ID of a delivered event. @param place the event's index in its delivery, from 0 */
  idOf(delivered: Pick<Delivered, 'position' | 'events'>, place: number): string;
  /**
   * Returns a position from which {@link after} yields this record and all later ones. The first delivery may also contain older records,
   * which the caller can skip with {@link isNewerRecord}.
   */
  positionBefore(id: string): string;
  /** Whether a text has the format of a record id, even if the record no longer exists. */
  isId(text: string): boolean;
}

/** The position of a state, and the history that leads up to that position. */
export interface StateOrigin {
  readonly position: string;
  readonly history: History;
}

/** The history to write along with a state that is restored or migrated. */
export interface Past {
  /** The sequence number to give to the last record. */
  readonly last: number;
  /** How many records there are: one for each event. */
  readonly count: number;
  /** Calls `receive` with all commits in batches, oldest first. */
  readonly read: (receive: (commits: readonly Pick<Delivered, 'events'>[]) => Promise<void>) => Promise<void>;
}

/** Whether a text is the number of a record. */
export function isRecordNumber(text: string): boolean {
  return /^[1-9]\d{0,14}$/.test(text);
}

/** Whether the record `id` is newer than the record `other`. */
export function isNewerRecord(id: string, other: string): boolean {
  const [record = 0, place = 0] = id.split('-').map(Number);
  const [otherRecord = 0, otherPlace = 0] = other.split('-').map(Number);
  return record === otherRecord ? place > otherPlace : record > otherRecord;
}

/** Returns an event's record ID in a history that numbers its records, where a delivery's position is the number of its last event. */
export function numberedId({ position, events }: Pick<Delivered, 'position' | 'events'>, place: number): string {
  return String(Number(position) + 1 + place - events.length);
}

/** Whether an event matches a query; ignores `after`. */
export function matches(query: HistorySearch, event: DomainEvent): boolean {
  const { type, at = Number.NaN, vm_id, from } = event;
  if (query.types && !query.types.includes(type)) return false;
  if (query.exceptTypes?.includes(type)) return false;
  if (query.since !== undefined && !(at >= query.since)) return false;
  if (query.until !== undefined && !(at <= query.until)) return false;
  if (query.actor !== undefined && query.actor !== (event.actor ?? '')) return false;
  if (query.request_id !== undefined && query.request_id !== (event as { request_id?: string }).request_id) {
    return false;
  }
  if (query.linked_uuid !== undefined && query.linked_uuid !== event.linked_uuid) return false;
  if (query.hostname !== undefined && !isSameHost(event.hostname ?? undefined, query.hostname)) return false;
  if (query.mac !== undefined && query.mac !== event.mac) return false;
  if (!isLocated(query, event)) return false;
  if (query.withMoves && isMove(event)) return true;
  if (query.vm_id !== undefined && !isOfVm(query.vm_id, vm_id) && !isOfVm(query.vm_id, from?.vm_id)) return false;
  return query.ip === undefined || isAt(query.ip, event);
}

/** Whether any of an event's networks matches the query's `network`, `vrf`, `within`, and `about` fields. */
export function isLocated(query: HistorySearch, event: DomainEvent): boolean {
  return isIn(query, event) || otherNetworksOf(event).some((other) => isIn(query, { ...event, cidr: '', ...other }));
}

function isIn({ network, vrf, within, about }: HistorySearch, event: DomainEvent): boolean {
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

/** Whether the range from an event's `ip` to its `end_ip` includes an address. False if the event has no `end_ip`. */
export function includesAddress({ ip = '', end_ip }: DomainEvent, address: string): boolean {
  if (end_ip === undefined) return false;
  const first = parseAddress(ip);
  const last = parseAddress(end_ip);
  const value = parseAddress(address);
  if (!first || !last || value?.family !== first.family) return false;
  return value.value >= first.value && value.value <= last.value;
}

function isAbout({ ip, id, network, texts }: EventSubjectFilter, event: DomainEvent): boolean {
  if (id !== undefined && event.id === id) return true;
  if (network !== undefined && event.network === network) return true;
  if (texts.some((text) => event.range === text || event.cidr === text)) return true;
  return ip !== undefined && isAt(ip, event);
}

function isAt(address: string, event: DomainEvent): boolean {
  return event.ip === address || includesAddress(event, address);
}
