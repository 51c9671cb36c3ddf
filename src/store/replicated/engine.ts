import { PoolError } from '../../errors.ts';
import type { DomainEvent } from '../reducers.ts';
import type { Unit } from './record.ts';

/** A document, as it was put last. */
export interface Document {
  readonly name: string;
  /** When it was put: positions increase with every change of the store. */
  readonly position: number;
  readonly value: Buffer;
  /** Of a record, where the database judges its units, too: a character for each, 1 if it took effect, otherwise 0. */
  readonly outcome?: string | undefined;
}

/** A document must have a value; undefined: it must not exist. */
export type Condition = readonly [name: string, value: string | undefined];

/** Changes documents together, if all conditions hold. */
export interface Change {
  readonly when?: readonly Condition[];
  readonly put?: readonly (readonly [name: string, value: string | Buffer])[];
  /** Names; one that ends with a slash stands for everything below it. */
  readonly remove?: readonly string[];
  /** Events that lead to a part of the state before the first segment, for a database that has the state as tables, too. */
  readonly state?: readonly DomainEvent[];
}

export interface Changed {
  readonly isDone: boolean;
  /** The position of the change, or at which it was refused. */
  readonly position: number;
  /** When it was refused: the documents of the conditions, in their order. */
  readonly found: readonly (Document | undefined)[];
}

/** A record for the log. */
export interface NewRecord {
  readonly name: string;
  readonly value: Buffer;
  /** What the value contains, for an engine that judges it. */
  readonly units: readonly Unit[];
  /** The fence of the node, which must have this word. */
  readonly fence: readonly [name: string, word: string];
  /** The document that would begin the next segment, which must not exist. */
  readonly next: string;
}

/** Everything as of one moment. */
export interface View {
  readonly position: number;
  get(name: string): Promise<Document | undefined>;
  /** The documents whose names begin with a text, in the order of their names. @param from the first name; undefined: the first there is */
  list(prefix: string, from?: string): Promise<Document[]>;
}

export interface Listener {
  /** Called for every put below {@link WATCHED}, once and in order. */
  readonly put: (document: Document) => void;
  /** Called once, unless the watch was closed. */
  readonly ended: (error: EngineError) => void;
}

/** What is below this name is delivered by the watch. Only one such document is put at a time. */
export const WATCHED = 'log/';

/**
 * Why a call failed. After `unknown`, nobody knows whether it took effect, or still will. After the others it certainly did
 * not: `refused`; `compacted`: the moment that was to be read is no longer kept; `full`: there is no space for changes, and
 * deletions continue; `distrusted`: one side does not accept the certificate of the other, and repeating does not help.
 */
export type Failure = 'unknown' | 'refused' | 'compacted' | 'full' | 'distrusted';

/** A call that failed. */
export class EngineError extends PoolError {
  readonly failure: Failure;

  /** @param reason what the database, or the connection to it, says */
  constructor(failure: Failure, reason: string) {
    super('store_unavailable', reason, { retry_after: 1 });
    this.stack = this.message; // the stack of the caller explains nothing about a database that is away
    this.failure = failure;
  }
}

/**
 * The database under a shared log. It orders records and keeps documents; everything else is done once for all engines, in
 * this folder. Every method rejects with an {@link EngineError}.
 */
export interface Engine {
  /** Prepares the place, or only looks at it. @throws PoolError `data_mismatch` when it has data that this version cannot read */
  open(isReadOnly?: boolean): Promise<void>;
  /** Appends a record. Resolves with `appended` also when an earlier attempt had arrived. */
  append(record: NewRecord): Promise<'appended' | 'fenced' | 'closed'>;
  change(change: Change): Promise<Changed>;
  /** A linearizable view: it contains every change that was acknowledged before the call. @param isLocal what one server has instead, without a majority */
  view(isLocal?: boolean): Promise<View>;
  /** Delivers every put after a position. @returns ends the watch; `isFault`: the next one tries another server */
  watch(after: number, listener: Listener): (isFault?: boolean) => void;
  /** The position of the store, and that of the newest put below {@link WATCHED}. Linearizable. */
  last(): Promise<{ readonly position: number; readonly newest: number }>;
  /** Puts a document that disappears unless this is repeated within 15 s. Keeps an existing one even if the store is full. */
  announce(name: string, value: string): Promise<void>;
  close(): Promise<void> | void;
}
