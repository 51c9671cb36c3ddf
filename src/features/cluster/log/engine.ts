import { PoolError } from '../../../base/errors.ts';
import type { DomainEvent } from '../../../core/store/reducers.ts';
import type { CommitUnit } from './record.ts';

/** The latest version of a document, which is a named value in the database. */
export interface Document {
  readonly name: string;
  /** The position at which the document was written. Positions increase with every change of the store. */
  readonly position: number;
  readonly value: Buffer;
  /** Set for a record if the database also tests its claims: one character per unit, 1 if the unit took effect and otherwise 0. */
  readonly outcome?: string | undefined;
}

/** Requires a document to have this value, or not to exist if the value is undefined. */
export type Condition = readonly [name: string, value: string | undefined];

/** Changes documents together, if all conditions hold. */
export interface DocumentChange {
  readonly when?: readonly Condition[];
  readonly put?: readonly (readonly [name: string, value: string | Buffer])[];
  /** The names of the documents to delete. A name that ends with a slash deletes everything with that prefix. */
  readonly remove?: readonly string[];
  /** Snapshot events for part of the initial state, before the first segment. Used by a database that also keeps the state in tables. */
  readonly state?: readonly DomainEvent[];
  /** Part of the history before the first segment, for such a database. An empty list deletes what an interrupted migration has added. */
  readonly past?: readonly DomainEvent[];
}

export interface Changed {
  readonly isDone: boolean;
  /** The position of the change. If the change was refused, this is the store's position at that moment. */
  readonly position: number;
  /** If the change was refused, the current document for each condition, in order. */
  readonly found: readonly (Document | undefined)[];
}

/** A record for the log. */
export interface NewRecord {
  readonly name: string;
  readonly value: Buffer;
  /** The decoded contents of `value`, for an engine that tests the claims itself. */
  readonly units: readonly CommitUnit[];
  /** The node's fence document, and the word that it must contain for the append to succeed. */
  readonly fence: readonly [name: string, word: string];
  /** The document that would begin the next segment, which must not exist. */
  readonly next: string;
}

/** A consistent view of all documents at one position. */
export interface DocumentView {
  readonly position: number;
  get(name: string): Promise<Document | undefined>;
  /** Returns the documents whose names start with `prefix`, sorted by name. @param from if given, skips the names before it */
  list(prefix: string, from?: string): Promise<Document[]>;
}

export interface DocumentListener {
  /** Called for every put below {@link WATCHED}, once and in order. */
  readonly put: (document: Document) => void;
  /** Called once when the watch fails, but not when the caller closes it. */
  readonly ended: (error: EngineError) => void;
}

/** The name prefix of the documents that a watch delivers. A change may put at most one such document. */
export const WATCHED = 'log/';

/**
 * Why a call failed. After `unknown`, the call may have taken effect, or may still do so. After the others, it cannot take effect later:
 *
 * - `refused`: the database rejected the request.
 * - `compacted`: the position to be read is no longer kept.
 * - `full`: the database has no space for changes; deletions still work. The failed change may have been applied anyway.
 * - `distrusted`: one side does not accept the other's certificate or login, and retrying does not help.
 */
export type EngineFailure = 'unknown' | 'refused' | 'compacted' | 'full' | 'distrusted';

/** A call that failed. */
export class EngineError extends PoolError {
  readonly failure: EngineFailure;

  /** @param reason the error message from the database or the connection */
  constructor(failure: EngineFailure, reason: string) {
    super('store_unavailable', reason, { retry_after: 1 });
    this.stack = this.message; // the caller's stack trace is no help when the database is unreachable
    this.failure = failure;
  }
}

/**
 * The database under a shared log. It orders records and keeps documents; everything else is done once for all engines, in
 * this folder. A failed call rejects with an {@link EngineError}, or with another PoolError if the data is incompatible or has reverted to
 * an older copy.
 */
export interface Engine {
  /** The maximum size of a document that the database accepts, in bytes. Undefined if it has no limit that matters. */
  readonly maxDocumentBytes?: number;
  /**
   * Initializes the database for ippool, or only checks it if `isReadOnly` is set.
   *
   * @throws PoolError `data_mismatch` when it has data that this version cannot read
   */
  open(isReadOnly?: boolean): Promise<void>;
  /** Appends a record. Resolves with `appended` also when an earlier attempt had arrived. */
  append(record: NewRecord): Promise<'appended' | 'fenced' | 'closed'>;
  change(change: DocumentChange): Promise<Changed>;
  /**
   * Returns a linearizable view, which contains every change that was acknowledged before the call.
   *
   * @param isLocal reads from a single server without a quorum instead, so the view may be stale
   */
  view(isLocal?: boolean): Promise<DocumentView>;
  /**
   * Delivers every put below {@link WATCHED} after a position. Returns a function that ends the watch; with `isFault`, the next watch may
   * use another server.
   */
  watch(after: number, listener: DocumentListener): (isFault?: boolean) => void;
  /** Returns the store's current position, and the position of the newest put below {@link WATCHED}. The read is linearizable. */
  last(): Promise<{ readonly position: number; readonly newest: number }>;
  /**
   * Puts a document that expires unless the call is repeated within 15 s. In etcd, an existing document is kept alive even if the store is
   * full.
   */
  announce(name: string, value: string): Promise<void>;
  /**
   * Returns a second engine on the same database, which the caller must close. Only an engine that refuses all calls once the database has
   * reverted to an older copy has this method.
   */
  fresh?(): Engine;
  close(): Promise<void> | void;
}
