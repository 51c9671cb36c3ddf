import type { Condition, Document } from './engine.ts';
import { type CommitUnit, parseRecord, unitPosition } from './record.ts';
import type { DomainEvent } from '../../../core/store/reducers.ts';
import type { HistorySearch, Where } from '../../../core/store/history.ts';
import { BlockIndex } from '../../../core/store/history-index/block-index.ts';

/** The events of one commit that took effect, and their position. */
export interface Admitted {
  readonly position: number;
  readonly events: readonly DomainEvent[];
}

/** A record, and the indexes of its units that had no effect. */
interface Entry {
  readonly record: Document;
  readonly refused: readonly number[];
}

/** A segment of the log as this node has seen it. */
export class LogSegment {
  readonly number: number;
  /** The document that began this segment. */
  readonly begins: Document;
  /** The position at which this segment began. */
  readonly since: number;
  /** The last document delivered in this segment: its start document, or a record. */
  newest: Document;
  readonly #entries: Entry[] = [];
  /** Maps each network to the `#entries` that contain its events. */
  readonly #places = new BlockIndex();
  bytes = 0;
  /** The digest of the outcomes of all records up to the segment's end. Undefined while the segment is open. */
  digest: string | undefined;

  constructor(number: number, begins: Document) {
    this.number = number;
    this.begins = begins;
    this.since = unitPosition(begins.position);
    this.newest = begins;
  }

  /**
   * The condition that the segment's start document still exists. Writes use it so that a node that was suspended for a long time cannot
   * recreate the data of a deleted segment.
   */
  get isStored(): Condition {
    return [this.begins.name, this.begins.value.toString()];
  }

  /** The position of the last change that took effect. */
  get last(): number | undefined {
    for (const [unit] of this.backwards()) if (unit) return unit.position;
    return undefined;
  }

  /** @param units the decoded units of the record */
  add(record: Document, units: readonly CommitUnit[], refused: readonly number[]): void {
    for (const [place, { events }] of units.entries()) {
      if (!refused.includes(place)) for (const event of events) this.#places.add(event, this.#entries.length);
    }
    this.#entries.push({ record, refused });
    this.newest = record;
    this.bytes += record.value.length;
  }

  /**
   * Yields the commits that took effect, record by record. Records are parsed again on each call, because they are seldom read and take
   * less memory as bytes than as objects.
   *
   * @param where skips the records that have no events for the selected networks
   */
  *admitted(where: Where = {}): Generator<Admitted[]> {
    for (const entry of this.#find(where)) yield admittedIn(entry);
  }

  /** Like {@link admitted}, but newest first. */
  *backwards(query: HistorySearch = {}): Generator<Admitted[]> {
    for (const entry of this.#find(query).reverse()) yield admittedIn(entry).reverse();
  }

  #find(query: HistorySearch): Entry[] {
    const places = this.#places.find(query);
    return places ? places.flatMap((place) => this.#entries[place] ?? []) : [...this.#entries];
  }
}

function admittedIn({ record, refused }: Entry): Admitted[] {
  return parseRecord(record.value).flatMap(({ events }, place) =>
    refused.includes(place) ? [] : [{ position: unitPosition(record.position, place), events }],
  );
}
