import { resolve } from 'node:path';
import type { Logger } from 'pino';
import type { LostQuorum } from '../../base/lost-quorum.ts';
import type { Config } from '../../config/config.ts';
import type { PoolError } from '../../base/errors.ts';
import type { SearchOrigin } from '../../core/engine/commit/search-origin.ts';
import type { OnBatch } from '../../core/store/batches.ts';
import type { Reducers } from '../../core/store/reducers.ts';
import { Journal } from '../../core/store/journal/journal.ts';
import { MemoryStore } from '../../core/store/memory.ts';
import type { ReplicatedStore } from '../../features/cluster/replicated-store.ts';
import type { Store } from '../../core/store/store.ts';
import type { Cluster } from '../../features/cluster/members/cluster.ts';
import { word } from './word.ts';

/** The journal may grow to twice the size of its snapshot. Compared with a ratio of 1, snapshots are rarer, but startup is slower. */
const COMPACT_RATIO = 2;

interface StoreOptions {
  readonly config: Config;
  readonly reducers: Reducers;
  /** Required for a cluster. */
  readonly searchOrigin: SearchOrigin | undefined;
  /** Called when a journal has been read and before its folder is changed; throws to refuse the folder. */
  readonly accept: () => void;
  readonly fatal: (error: PoolError) => void;
  readonly onBatch: OnBatch;
  /** Returns how long the history is kept. */
  readonly retentionMs: () => number;
  readonly log: Logger;
  /** Milliseconds since 1970. */
  readonly now: () => number;
}

/** The parts of a cluster node besides its store. */
export interface ClusterNode {
  readonly cluster: Cluster;
  /** Set while a node with its own etcd member reaches no majority. */
  readonly lostQuorum?: LostQuorum | undefined;
  /** Resolves when the store can be opened. */
  open(): Promise<void>;
  /** Called when the node accepts requests. */
  serve(url: string): Promise<void>;
  /** Returns the information that this node publishes to the other nodes. */
  facts(url: string): object;
  /** Call it after the store is closed. */
  close(): Promise<void>;
}

/** The store that the settings select, not open yet. The other fields are set for a cluster only. */
export interface OpenableStore {
  readonly store: Store;
  readonly cluster?: ReplicatedStore;
  readonly node?: ClusterNode;
}

export async function openableStore(options: StoreOptions): Promise<OpenableStore> {
  const { config, reducers, searchOrigin, fatal, onBatch, retentionMs, log, now } = options;
  const { etcd: endpoints, postgres } = config;
  if (!searchOrigin) return { store: config.memory ? new MemoryStore() : journalOf(options) };
  const shared = {
    config,
    reducers,
    searchOrigin,
    fatal,
    onBatch,
    retentionMs,
    log: (level: 'info' | 'warn', facts: object, message: string) => log[level](facts, message),
    now,
    clock: () => performance.now(),
    word,
  };
  // Import the cluster's code only now, because gRPC takes more time and memory to load than everything that a single node needs.
  const { cluster, node } =
    postgres === undefined
      ? await (await import('./cluster-node.ts')).clusterParts({ endpoints: endpoints ?? [], ...shared })
      : (await import('./postgres-node.ts')).postgresParts(postgres, shared);
  return { store: cluster, cluster, node };
}

function journalOf({ config, reducers, accept, fatal, onBatch, retentionMs, log, now }: StoreOptions): Journal {
  return new Journal({
    dir: resolve(config.data),
    requireExisting: config.requireExisting,
    lockWaitMs: config.lockWaitMs,
    reducers,
    accept,
    fatal,
    onBatch,
    log: (level, facts, message) => log[level](facts, message),
    now,
    compactBytes: config.compactBytes,
    compactRatio: COMPACT_RATIO,
    auditRetentionMs: retentionMs,
  });
}
