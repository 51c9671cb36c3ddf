import type { Backlog } from './backlog.ts';
import type { Deliver } from './delivered.ts';
import type { DomainEvent } from './reducers.ts';
import type { History } from './history.ts';

/*
 * This folder makes events durable, and hands them back in order. `Store` (below) is the interface: `commit` writes events, and the store
 * passes every durable commit to a callback as a `Delivered` (delivered.ts), first during replay at startup and then live. Each delivery
 * has a position (position.ts), from which a reader of the `History` (history.ts) can continue.
 *
 * The stores reach the state in memory through `Reducers` (reducers.ts), which has one reducer for each family of event
 * types, and `Replay` (replay.ts) checks stored events while it loads them. memory.ts is the simplest store and the best place to start.
 * history-index/ has the search indexes that journal/ and features/cluster/log/ share, and backup/ has the file format of backups.
 */

/** How much of the stored data has been read while a store opens, in bytes. */
export interface ReadProgress {
  readonly done: number;
  readonly total: number;
}

/** Whether commits can succeed now. */
export interface StoreHealth {
  readonly writable: boolean;
  /** A message for people: "ok", or the reason why commits fail. */
  readonly reason: string;
  /** The loading progress while the store opens. Absent if the total is not known. */
  readonly progress?: ReadProgress;
}

/** The regions whose next choices may have been lost, each with the time at which that doubt ends, if it has one. */
export type OpenDoubts = 'all' | readonly (readonly [region: string, until: number | null])[];

/** Where events become durable. One conformance suite runs against every implementation. */
export interface Store {
  /** The committed events, newest first. The history is empty until the store is open. */
  readonly history: History;
  /** Whether other nodes commit to it too, so that the state of this node may be out of date at any time. */
  readonly isShared?: boolean;
  /** The log format that all nodes of a cluster understand; see features/cluster/log/format.ts. Absent in a store that is not shared. */
  readonly sharedFormat?: number;
  /** Whether a shared store is known to have lost changes, and the events that begin the wait for the hosts are not committed yet. */
  readonly hasUnrecordedLoss?: boolean;
  /**
   * Only a journal has this property. It passes the value from a clean stop to the next start. Any other start finds `all`, because a
   * snapshot, a copy, and a restore look the same as a crash.
   */
  doubts?: OpenDoubts;
  /** A queue in which the receiver of a delivery may defer applying it. If it is absent, every delivery must be applied immediately. */
  readonly backlog?: Backlog;
  /**
   * Opens the store, which then passes every commit to `deliver`, once and in order: first the events that rebuild the stored state, with
   * source `replay`, and then live commits. Resolves when the stored state has been delivered.
   */
  open(deliver: Deliver): Promise<void>;
  /**
   * Does the slow preparation of a large commit in advance, in time slices, so that it does not delay other commits. The same array must
   * then be passed to `commit`.
   */
  prepare?(events: readonly DomainEvent[]): Promise<void>;
  /**
   * Makes a batch durable, all or nothing, and resolves once the batch has been passed to `deliver`. Only the gate calls it
   * ({@link ../engine/commit/gate.ts}).
   *
   * @throws PoolError `conflict` if the batch must be decided again, as when another node's change came first; `storage_full` if there is
   *   no room; `commit_too_large` if the batch exceeds a cluster's limit. The batch is then never delivered
   * @throws PoolError `store_unavailable` if the store cannot write. If a node has lost contact with a shared store, the batch may still
   *   be delivered later, and a repeated request then finds it. Otherwise it is never delivered
   */
  commit(events: readonly DomainEvent[]): Promise<void>;
  /**
   * Resolves when everything that was committed anywhere before this call has been delivered here. Concurrent calls may share one query to
   * the database.
   */
  barrier(): Promise<void>;
  /**
   * Resolves when each commit that has failed with an unknown outcome has been delivered, or can no longer be. Absent in stores whose
   * failures are final.
   */
  outcomesKnown?(): Promise<void>;
  /** For readiness probes; never touches the disk or the network. */
  health(): StoreHealth;
  /**
   * Returns false while the history's files are missing and only the state in memory is left. Absent in stores where that cannot happen.
   */
  hasHistory?(): boolean;
  /** Finishes the commits that are under way, then releases all resources. Later commits reject with `store_unavailable`. */
  close(): Promise<void>;
}

/** The view of a store for all code except the gate, which alone may commit. */
export type ReadOnlyStore = Omit<Store, 'commit' | 'prepare'>;
