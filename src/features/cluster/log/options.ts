import type { PoolError } from '../../../base/errors.ts';
import type { TimeLimits } from '../../../base/timing/time-limits.ts';
import type { OnBatch } from '../../../core/store/batches.ts';
import type { DomainEvent, Reducers } from '../../../core/store/reducers.ts';
import type { Engine } from './engine.ts';

/** Identifies this process, and can tell whether the process with another name has exited. */
export interface Self {
  readonly name: string;
  readonly hasEnded: (name: string) => boolean;
}

/** The options of `LogStore`. The options of its components are derived from them. */
export interface LogStoreOptions {
  readonly engine: Engine;
  /** Id of this node; one process at a time uses it. */
  readonly node: string;
  readonly self: Self;
  readonly reducers: Reducers;
  /** Called with the events of a commit that had no effect, because a conflicting commit reached the log first. */
  readonly overtaken: (events: readonly DomainEvent[]) => void;
  /** Called when the process must end. */
  readonly fatal: (error: PoolError) => void;
  readonly log: (level: 'info' | 'warn', facts: object, message: string) => void;
  readonly onBatch?: OnBatch | undefined;
  /** Follows the log and never writes. */
  readonly readsOnly?: boolean;
  readonly timeLimits?: TimeLimits;
  /** Returns how long history is kept, in milliseconds, or Infinity. */
  readonly retentionMs: () => number;
  /** Returns how many bytes the archives may take before the oldest ones are deleted. Absent if the database has no quota. */
  readonly maxHistoryBytes?: (() => number) | undefined;
  /** Returns the wall-clock time, in milliseconds since 1970. */
  readonly now: () => number;
  /** A monotonic clock, in milliseconds. */
  readonly clock: () => number;
  /** Returns a string that has never been used before, for use as a fence word. */
  readonly word: () => string;
  /** The newest format that this version knows. */
  readonly format?: number;
  /** Returns the oldest log format that can store an event. */
  readonly formatOfEvent?: (event: DomainEvent) => number;
  readonly segmentBytes?: number;
  readonly snapshotBytes?: number;
}
