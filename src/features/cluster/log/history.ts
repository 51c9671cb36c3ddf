import { type Delivered, Delivery } from '../../../core/store/delivered.ts';
import {
  type History,
  type HistorySearch,
  matches,
  type PartOfUse,
  type Recorded,
  type Where,
} from '../../../core/store/history.ts';
import { Bloom } from '../../../core/store/history-index/bloom.ts';
import {
  type HistoryIndex,
  mayBeOfTime,
  mayHold,
  mayHoldReshapes,
} from '../../../core/store/history-index/history-index.ts';
import { blockIndexCache } from '../../../core/store/history-index/block-index-cache.ts';
import {
  BlockIndex,
  selectsBlocks,
  type StoredPlaces,
  type StoredTypeBlocks,
} from '../../../core/store/history-index/block-index.ts';
import { formatPosition, parsePosition, positionGoneError } from '../../../core/store/position.ts';
import { type StoredUse, UseByHour } from '../../../core/pool/network/use-by-hour.ts';
import { type IsAbandoned, stopIfAbandoned } from '../../../base/timing/time-slicer.ts';
import type { DocumentView, Engine } from './engine.ts';
import { admittedIn, type ArchiveHead, archiveHeadOf } from './load.ts';
import { ARCHIVE, FILTER, INDEX, numberAfterPrefix, numbered } from './names.ts';
import type { Replica } from './replica.ts';
import type { Admitted } from './tail.ts';

/** The stored search index of an archive. Its time range is stored separately, in the {@link ArchiveHead}. */
export interface ArchiveFilter extends Pick<HistoryIndex, 'ranges' | 'spans'> {
  /** Empty if it is too large for the database. */
  readonly bloom: string;
  /** The hourly counts of each network. Absent if they are too large, and in archives that an earlier version wrote. */
  readonly use?: StoredUse;
  /** The chunks that contain events of each network. Absent if the list is too large, and in archives that an earlier version wrote. */
  readonly places?: StoredPlaces;
  /** The chunks that contain events without a network. Absent in archives that an earlier version wrote. */
  readonly types?: StoredTypeBlocks | undefined;
  /** See {@link HistoryIndex.names}. Absent in archives that an earlier version wrote. */
  readonly names?: boolean;
  /** If absent, a split, merge, or move is indexed only under the network that it started from. */
  readonly parts?: true;
}

const ID = /^(\d{16})-(\d{1,9})$/;

/**
 * The history of the changes that took effect, read from the segments in this node's memory and from the older archives. A record ID
 * consists of a position and the event's index at that position.
 */
export class LogHistory implements History {
  readonly #engine: Engine;
  readonly #replica: Replica;
  readonly #known = blockIndexCache();

  constructor(engine: Engine, replica: Replica) {
    this.#engine = engine;
    this.#replica = replica;
  }

  async *search(query: HistorySearch, isAbandoned?: IsAbandoned): AsyncIterable<Recorded> {
    const [, position = '', place] = ID.exec(query.after ?? '') ?? [];
    if (query.after !== undefined && place === undefined) return;
    const before = place === undefined ? Number.POSITIVE_INFINITY : Number(position);
    const segments = [...this.#replica.segments].reverse();
    if (segments.length === 0) return; // the store is not open yet

    const found = function* (units: readonly Admitted[]): Generator<Recorded> {
      for (const unit of units) {
        if (unit.position > before) continue;
        for (let at = unit.position === before ? Number(place) - 1 : unit.events.length - 1; at >= 0; at--) {
          const event = unit.events[at];
          if (event && matches(query, event)) yield { id: `${formatPosition(unit.position)}-${at}`, event };
        }
      }
    };

    for (const segment of segments) {
      if (segment.since > before) continue;
      for (const units of segment.backwards(query)) yield* found(units);
    }

    const view = await this.#engine.view();
    for (const { number, head } of (await archives(view)).reverse()) {
      if (number >= (segments.at(-1)?.number ?? Number.POSITIVE_INFINITY) || head.since > before) continue;
      for (const chunk of (await this.#chunks(view, number, head, query)).reverse()) {
        stopIfAbandoned(isAbandoned);
        yield* found((await chunkOf(view, number, chunk)).reverse());
      }
    }
  }

  async *after(position?: string, where: Where = {}): AsyncIterable<Delivered> {
    const from = position === undefined ? 0 : parsePosition(position);
    const segments = [...this.#replica.segments];
    const first = segments[0];
    if (from === undefined || !first) throw positionGoneError();

    if (from < first.since) {
      const view = await this.#engine.view();
      const older = (await archives(view)).filter(({ number }) => number < first.number);
      const goesBackTo = older[0]?.head.since ?? Number.POSITIVE_INFINITY;
      if (position !== undefined && !(from >= goesBackTo)) throw positionGoneError();

      for (const { number, head } of older) {
        if (head.until <= from) continue;
        for (const chunk of await this.#chunks(view, number, head, where)) {
          yield* delivered(await chunkOf(view, number, chunk), from);
        }
      }
    }

    for (const segment of segments) for (const units of segment.admitted(where)) yield* delivered(units, from);
  }

  async *use(): AsyncIterable<PartOfUse> {
    const { position } = this.#replica;
    const view = await this.#engine.view();
    for (const { number, head } of await archives(view)) {
      if (head.until > position) return; // this node is behind
      const document = await view.get(numbered(FILTER, number));
      const { use } = document ? (JSON.parse(document.value.toString()) as ArchiveFilter) : {};
      const hours = use ? Object.entries(use) : await countUse(view, number, head);
      yield { from: head.from, until: formatPosition(head.until), use: hours };
    }
  }

  /** Returns the numbers of an archive's chunks that may contain events matching the query, oldest first. */
  async #chunks(view: DocumentView, number: number, head: ArchiveHead, query: HistorySearch): Promise<number[]> {
    const { from, to } = head;
    const all = Array.from({ length: head.chunks }, (_, chunk) => chunk);
    if (!mayBeOfTime(head, query)) return [];
    const isForFew = selectsBlocks(query);
    const known = isForFew ? this.#known.get(number) : undefined;
    if (known) return known.places.find(query, to) ?? all;
    const isNarrow =
      isForFew || (query.ip ?? query.vm_id ?? query.hostname ?? query.mac ?? query.about ?? query.types) !== undefined;
    const document = isNarrow ? await view.get(numbered(FILTER, number)) : undefined;
    if (!document) return all;
    const about = JSON.parse(document.value.toString()) as ArchiveFilter;
    const { ranges, spans, bloom, places: stored, types, parts, names = false } = about;
    const filter = Bloom.parse(bloom);
    if (!parts && filter && mayHoldReshapes(filter)) return all;
    const places = stored && new BlockIndex(stored, types);
    if (places && isForFew) this.#known.set(number, { places });
    if (filter && !mayHold({ from, to, ranges, spans, filter, names }, query)) return [];
    return places?.find(query, to) ?? all;
  }

  isId(text: string): boolean {
    return ID.test(text);
  }

  idOf({ position }: Pick<Delivered, 'position'>, place: number): string {
    return `${position}-${place}`;
  }

  positionBefore(id: string): string {
    return formatPosition(Math.max(0, Number(ID.exec(id)?.[1]) - 1));
  }
}

function* delivered(units: readonly Admitted[], from: number): Generator<Delivered> {
  for (const { position, events } of units) if (position > from) yield new Delivery(position, 'replay', events);
}

async function archives(view: DocumentView) {
  const documents = await view.list(INDEX);
  return documents.map((document) => ({
    number: numberAfterPrefix(INDEX, document.name),
    head: archiveHeadOf(document),
  }));
}

/** Reads a chunk of an archive. A missing chunk counts as empty, because it was deleted after the retention period. */
async function chunkOf(view: DocumentView, segment: number, chunk: number): Promise<Admitted[]> {
  const document = await view.get(numbered(`${numbered(ARCHIVE, segment)}/`, chunk));
  return document ? admittedIn(document.value) : [];
}

async function countUse(view: DocumentView, segment: number, { chunks }: ArchiveHead): Promise<UseByHour> {
  const use = new UseByHour();
  for (let chunk = 0; chunk < chunks; chunk++) {
    for (const { events } of await chunkOf(view, segment, chunk)) for (const event of events) use.add(event);
  }
  return use;
}
