import type { PoolError } from '../../errors.ts';
import type { OnBatch } from '../batches.ts';
import type { DomainEvent, Reducers } from '../reducers.ts';
import type { Engine } from './engine.ts';

/** This process, and whether another one has ended. */
export interface Self {
  readonly name: string;
  readonly hasEnded: (name: string) => boolean;
}

/** Of a store, and of its parts, which extend them. */
export interface LogStoreOptions {
  readonly engine: Engine;
  /** Id of this node; one process at a time uses it. */
  readonly node: string;
  readonly self: Self;
  readonly reducers: Reducers;
  /** Called with events that had no effect because another node was first. */
  readonly overtaken: (events: readonly DomainEvent[]) => void;
  /** Called when the process must end. */
  readonly fatal: (error: PoolError) => void;
  readonly log: (level: 'info' | 'warn', facts: object, message: string) => void;
  readonly onBatch?: OnBatch | undefined;
  /** Follows the log and never writes. */
  readonly readsOnly?: boolean;
  /** How long history is kept; milliseconds. */
  readonly retentionMs: number;
  /** Milliseconds since 1970. */
  readonly now: () => number;
  /** A monotonic clock, in milliseconds. */
  readonly clock: () => number;
  /** Returns a text that nobody has ever used. */
  readonly word: () => string;
  /** The newest format that this version knows. */
  readonly format?: number;
  /** The first format that can hold an event. */
  readonly formatOfEvent?: (event: DomainEvent) => number;
  readonly segmentBytes?: number;
  readonly snapshotBytes?: number;
  readonly historyBytes?: number;
}
