import type { Config } from '../../config/config.ts';
import type { PoolError } from '../../base/errors.ts';
import { thisProcess } from '../../base/process/process-identity.ts';
import type { PoolEvent } from '../../core/pool/events/events.ts';
import { isPoolEvent } from '../../core/pool/reducer.ts';
import type { SearchOrigin } from '../../core/engine/commit/search-origin.ts';
import type { OnBatch } from '../../core/store/batches.ts';
import type { Reducers } from '../../core/store/reducers.ts';
import type { Engine } from '../../features/cluster/log/engine.ts';
import { LogStore } from '../../features/cluster/log/store.ts';
import { formatOfEvent } from './stored-fields.ts';

export interface SharedLogOptions {
  readonly config: Config;
  readonly reducers: Reducers;
  readonly searchOrigin: SearchOrigin;
  /** Called when the process must end, for example because its etcd member has exited, or another process uses this node's id. */
  readonly fatal: (error: PoolError) => void;
  readonly onBatch: OnBatch;
  /** Returns how long the history is kept. */
  readonly retentionMs: () => number;
  readonly log: (level: 'info' | 'warn', facts: object, message: string) => void;
  /** Milliseconds since 1970. */
  readonly now: () => number;
  /** A monotonic clock, in milliseconds. */
  readonly clock: () => number;
  /** Returns a new unique text. */
  readonly word: () => string;
}

/** Creates the store that all nodes share, on the given database engine. */
export function sharedLog(engine: Engine, options: SharedLogOptions, maxHistoryBytes?: () => number): LogStore {
  const { config, reducers, searchOrigin, fatal, onBatch, retentionMs, log, now, clock, word } = options;
  return new LogStore({
    engine,
    node: config.nodeId,
    self: thisProcess(),
    reducers,
    formatOfEvent,
    overtaken: (events) => searchOrigin.overtaken(events.filter((event): event is PoolEvent => isPoolEvent(event))),
    fatal,
    onBatch,
    log,
    readsOnly: config.readsOnly,
    timeLimits: config.timeLimits,
    retentionMs,
    maxHistoryBytes,
    now,
    clock,
    word,
  });
}
