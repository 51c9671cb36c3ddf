import { createHash } from 'node:crypto';
import { PoolError } from '../../../base/errors.ts';
import { type Deliver, Delivery, type DeliverySource } from '../../../core/store/delivered.ts';
import type { DomainEvent, Reducers } from '../../../core/store/reducers.ts';
import type { Commit } from './commit.ts';
import type { Document } from './engine.ts';
import { newerClusterError, segmentFormatOf } from './format.ts';
import { numberAfterPrefix, RECORD } from './names.ts';
import { parseRecord, unitPosition, type CommitUnit } from './record.ts';
import { isAdmissible, SegmentChanges } from './rule.ts';
import type { SegmentEnding } from './registration.ts';
import { type Admitted, LogSegment } from './tail.ts';

export interface ReplicaOptions {
  readonly reducers: Pick<Reducers, 'hasType' | 'allocatedIn' | 'isOwned' | 'leftOf'>;
  /** Must apply the events at once: the next unit is tested against the state that they lead to. */
  readonly deliver: Deliver;
  /** Returns this process's pending commits in a record, in the order of its units, or undefined if another process wrote the record. */
  readonly own: (record: string) => readonly Commit[] | undefined;
  /** Called with the events of this process that had no effect, because a conflicting commit reached the log first. */
  readonly overtaken: (events: readonly DomainEvent[]) => void;
  /** The newest format that this version knows. */
  readonly format: number;
  /** Called with the digest at the end of a segment. */
  readonly ended: (ending: SegmentEnding) => void;
}

/**
 * Applies the records of the log in order. All nodes reach the same state and the same digest, because they apply the same rule to the same
 * records. The class is synchronous, and uses no clock or I/O.
 */
export class Replica {
  readonly #options: ReplicaOptions;
  #changes = new SegmentChanges(0);
  #digest = '';
  #position = 0;
  #format = 0;
  /** The segments that are in no archive yet, as far as this node knows; the last one is open. */
  #segments: LogSegment[] = [];

  constructor(options: ReplicaOptions) {
    this.#options = options;
  }

  /**
   * The position that this replica has reached in the log: that of the last unit that took effect, or of a later record or start of a
   * segment.
   */
  get position(): number {
    return this.#position;
  }

  get segments(): readonly LogSegment[] {
    return this.#segments;
  }

  /** Number of the open segment; 0 before the first. */
  get number(): number {
    return this.#segments.at(-1)?.number ?? 0;
  }

  /** The format of the open segment. */
  get format(): number {
    return this.#format;
  }

  /** Starts from the snapshot at the end of segment `number`. The caller must already have delivered the snapshot's events. */
  restore(number: number, position: number, digest: string): void {
    this.#position = position;
    this.endArchived(number, digest);
  }

  /** Ends the open segment and begins the next one. @throws PoolError `data_mismatch` when a later version has to read it */
  begin(number: number, document: Document): void {
    const format = segmentFormatOf(document);
    if (!(format <= this.#options.format)) throw newerClusterError(`data of the format ${format}`);
    this.#format = format;
    this.#endSegment();
    this.#position = unitPosition(document.position);
    this.#changes = new SegmentChanges(this.#position);
    this.#segments.push(new LogSegment(number, document));
  }

  /** Applies the archived changes of a segment that ended while this node was disconnected. Call {@link endArchived} afterwards. */
  archived(admitted: Iterable<Admitted>, source: DeliverySource): void {
    for (const { position, events } of admitted) if (position > this.#position) this.#deliver(position, source, events);
  }

  endArchived(number: number, digest: string): void {
    this.#segments = []; // all earlier segments are archived, too
    this.#digest = digest;
    this.#options.ended({ segment: number, digest });
  }

  /** Whether a unit may still be appended, which requires that it was decided during the open segment. */
  accepts({ on }: Pick<CommitUnit, 'on'>): boolean {
    return on >= this.#changes.since;
  }

  /**
   * Tests each unit of a record, and applies those whose claims hold.
   *
   * @returns whether this process wrote the record
   * @throws PoolError `data_mismatch` when a later version wrote it; `data_corrupt` when it is unreadable, or when the database reached a
   * different outcome
   */
  record(document: Document, source?: DeliverySource): boolean {
    const own = source ? undefined : this.#options.own(document.name);
    if (numberAfterPrefix(RECORD, document.name) !== this.number) {
      // Ignore a record for an old segment. Normally the next segment's start document blocks such an append, but the record's node was
      // suspended for so long that retention has deleted that document.
      for (const pending of own ?? []) pending.reject();
      return own !== undefined;
    }

    const refused: number[] = [];
    const units = unitsOf(document);
    for (const [place, unit] of units.entries()) {
      const pending = own?.[place];
      const isAdmitted = this.#isAdmissible(unit);
      // If the outcomes differ, either the database's tables or this node's state is wrong.
      if (document.outcome !== undefined && (document.outcome[place] === '1') !== isAdmitted) {
        const error = divergedError(document.name);
        for (const commit of own ?? []) commit.reject(error);
        throw error;
      }

      if (isAdmitted) {
        this.#admit(unit, unitPosition(document.position, place), source ?? sourceOf(pending));
        pending?.resolve();
      } else {
        refused.push(place);
        if (pending) this.#options.overtaken(unit.events);
        pending?.reject();
      }
    }

    this.#position = Math.max(this.#position, unitPosition(document.position));
    this.#digest = hash(`${this.#digest} ${document.position} ${refused.join()}`);
    this.#segments.at(-1)?.add(document, units, refused);
    return own !== undefined;
  }

  /** Forgets the finished segments up to and including `number`, which have been archived. */
  forget(number: number): void {
    this.#segments = this.#segments.filter((segment) => segment.number > number || segment.digest === undefined);
  }

  #isAdmissible(unit: CommitUnit): boolean {
    const { reducers } = this.#options;
    const unknown = unit.events.find(({ type }) => !reducers.hasType(type));
    if (unknown) throw newerClusterError(`an event of the type ${unknown.type}`);
    return isAdmissible(unit, reducers, this.#changes);
  }

  #admit(unit: CommitUnit, position: number, source: DeliverySource): void {
    this.#changes.add(unit, position);
    this.#deliver(position, source, unit.events);
  }

  #deliver(position: number, source: DeliverySource, events: readonly DomainEvent[]): void {
    this.#position = position;
    this.#options.deliver(new Delivery(position, source, events));
  }

  #endSegment(): void {
    const open = this.#segments.at(-1);
    if (!open) return;
    open.digest = this.#digest;
    this.#options.ended({ segment: open.number, digest: this.#digest });
  }
}

/** A commit whose caller has already received an error counts as another node's commit. */
const sourceOf = (pending: Commit | undefined): DeliverySource => (pending && !pending.isSettled ? 'own' : 'other');

function unitsOf({ name, value }: Document): CommitUnit[] {
  try {
    return parseRecord(value);
  } catch (error) {
    throw new PoolError('data_corrupt', `The log has a record ${name} that cannot be read`, {}, error);
  }
}

function divergedError(name: string): PoolError {
  const text = `This node and the database disagree on whether a change in the record ${name} took effect. Start the node again; if that does not help, restore the database from a backup`;
  return new PoolError('data_corrupt', text, { record: name });
}

function hash(text: string): string {
  return createHash('sha256').update(text).digest('base64url').slice(0, 22);
}
