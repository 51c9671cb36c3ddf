import { type StoredHours, UseByHour } from '../../pool/network/use-by-hour.ts';
import { canonicalHost } from '../../../base/net/host-name.ts';
import { spellingsOf } from '../../pool/owner/normalize.ts';
import { otherNetworksOf } from '../../pool/events/reshape-event.ts';
import type { DomainEvent } from '../reducers.ts';
import type { EventSubjectFilter, HistorySearch } from '../history.ts';
import { Bloom } from './bloom.ts';
import { type EncodedSpan, mayInclude, SpanCollector } from './spans.ts';

/** A summary of one part of the history, which lets most searches skip that part. */
export interface HistoryIndex {
  /** Times of its oldest and its newest event; milliseconds since 1970. */
  readonly from: number;
  readonly to: number;
  /** The address ranges of the events that have an `end_ip`. The Bloom filter has only the first address of each range. */
  readonly spans: readonly EncodedSpan[];
  /** True if there are too many ranges to list in `spans`, or if one is invalid. Any address may then match. */
  readonly ranges: boolean;
  /** A Bloom filter over every `id`, `ip`, `vm_id`, `linked_uuid`, `type`, `network`, `range`, and `cidr` in the events. */
  readonly filter: Bloom;
  /** Whether the filter also has every `hostname` and `mac`. Earlier releases left them out. */
  readonly names: boolean;
}

/** An index that also has the hourly counts of each network, so that usage reports need not read the events again. */
export interface CountedIndex extends HistoryIndex {
  readonly use: Iterable<StoredHours>;
}

/** Collects the index of a part of the history. */
export class Indexer {
  readonly #filter = new Bloom();
  readonly #spans = new SpanCollector();
  readonly #use = new UseByHour();
  readonly #types = new Set<string>();
  readonly #networks = new Set<string>();
  #from = Number.POSITIVE_INFINITY;
  #to = Number.NEGATIVE_INFINITY;

  add(event: DomainEvent): void {
    const { type, at, network, id, ip, end_ip, vm_id, linked_uuid, hostname, mac, from, range, cidr } = event;
    this.#use.add(event);
    if (at !== undefined) {
      if (at < this.#from) this.#from = at;
      if (at > this.#to) this.#to = at;
    }
    if (id !== undefined) this.#filter.add('id', id);
    if (ip !== undefined) this.#filter.add('ip', ip);
    if (vm_id !== undefined) this.#filter.add('vm', vm_id);
    if (linked_uuid !== undefined) this.#filter.add('vm', linked_uuid);
    if (from !== undefined) this.#filter.add('vm', from.vm_id);
    if (typeof hostname === 'string') this.#filter.add('name', canonicalHost(hostname));
    if (typeof mac === 'string') this.#filter.add('mac', mac);
    if (ip !== undefined && end_ip !== undefined) this.#spans.add(ip, end_ip);
    this.#types.add(type);
    if (network !== undefined) this.#addNetwork(network);
    if (range !== undefined) this.#filter.add('text', range);
    if (cidr !== undefined) this.#filter.add('text', cidr);
    for (const other of otherNetworksOf(event)) {
      this.#addNetwork(other.network);
      if (other.cidr !== undefined) this.#filter.add('text', other.cidr);
    }
  }

  #addNetwork(network: string): void {
    if (this.#networks.has(network)) return;
    this.#networks.add(network);
    this.#filter.add('network', network);
  }

  /**
   * The index of the events that were added. Call it once.
   *
   * @param created the time of a part without events; milliseconds since 1970
   */
  index(created: number): CountedIndex {
    const filter = this.#filter;
    for (const type of this.#types) filter.add('type', type);
    const [from, to] = this.#to < this.#from ? [created, created] : [this.#from, this.#to];
    const spans = this.#spans.list();
    return { from, to, ranges: !spans, spans: spans ?? [], filter, names: true, use: this.#use };
  }
}

/** Whether a part of the history may have events that match a query. */
export function mayHold(index: HistoryIndex, query: HistorySearch): boolean {
  const { filter, names } = index;
  const { ip, vm_id, linked_uuid, hostname, mac, network, about, types } = query;
  if (!mayBeOfTime(index, query)) return false;
  if (network !== undefined && !filter.mayHold('network', network)) return false;
  if (types && !types.some((type) => filter.mayHold('type', type))) return false;
  if (about && !mayBeAbout(index, about)) return false;
  if (names && hostname !== undefined && !filter.mayHold('name', canonicalHost(hostname))) return false;
  if (names && mac !== undefined && !filter.mayHold('mac', mac)) return false;
  if (query.withMoves && mayHoldReshapes(filter)) return true;
  if (linked_uuid !== undefined && !filter.mayHold('vm', linked_uuid)) return false;
  if (vm_id !== undefined && !spellingsOf(vm_id).some((spelling) => filter.mayHold('vm', spelling))) return false;
  return ip === undefined || mayHoldAddress(index, ip);
}

/** Whether a part of the history may have a split, merge, or move. */
export function mayHoldReshapes(filter: Bloom): boolean {
  return filter.mayHold('type', 'networks_reshaped');
}

/** Whether the time range of a part of the history overlaps the query's time range. */
export function mayBeOfTime({ from, to }: Pick<HistoryIndex, 'from' | 'to'>, { since, until }: HistorySearch): boolean {
  return (since === undefined || to >= since) && (until === undefined || from <= until);
}

function mayBeAbout(index: HistoryIndex, { ip, id, network, texts }: EventSubjectFilter): boolean {
  if (id !== undefined && index.filter.mayHold('id', id)) return true;
  if (network !== undefined && index.filter.mayHold('network', network)) return true;
  if (texts.some((text) => index.filter.mayHold('text', text))) return true;
  return ip !== undefined && mayHoldAddress(index, ip);
}

function mayHoldAddress({ ranges, spans, filter }: HistoryIndex, ip: string): boolean {
  return ranges || filter.mayHold('ip', ip) || mayInclude(spans, ip);
}
