import type { DomainEvent } from '../../core/store/reducers.ts';
import type { Store } from '../../core/store/store.ts';

/** The reports of nodes that have seen the database lose changes. */
export interface Rollbacks {
  /** Whether there may be a report whose loss the log does not record yet. */
  readonly isPending: boolean;
  /**
   * Passes each report to `record`, and deletes it if that resolves with true. Several nodes may get the same report.
   *
   * @param record receives what `Reducers.afterRestore` has returned for the lost state
   * @throws PoolError `store_unavailable`, and what `record` throws
   */
  settle(record: (lost: readonly DomainEvent[]) => Promise<boolean>): Promise<void>;
}

/** A store that several nodes share, with their progress and their clocks. */
export interface ReplicatedStore extends Store {
  /** The newest revision that has been delivered here. */
  readonly revision: number;
  /** The cluster's time, taken from the clocks of the majority of nodes, in milliseconds since 1970. */
  readonly time: number;
  /** How many other nodes have the same state as this node, and how many differ, by the digest of their last finished segment. */
  readonly replicas: { readonly same: number; readonly different: number };
  /** Whether {@link register} has succeeded since the start. */
  readonly isRegistered: boolean;
  /** Whether this node has been failing to catch up for longer than a barrier waits. */
  readonly isCutOff: boolean;
  readonly rollbacks: Rollbacks;
  /** Resolves when a revision, and everything before it, has been delivered here. @throws PoolError `store_unavailable` */
  reached(revision: number): Promise<void>;
  /**
   * Publishes facts about this node to the others, now and periodically. Resolves when the first attempt has ended or timed out.
   *
   * @param facts called anew for each publication
   */
  register(facts: () => object): Promise<void>;
}
