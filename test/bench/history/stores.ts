import { randomBytes } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { thisProcess } from '../../../src/base/process/process-identity.ts';
import { EtcdClient } from '../../../src/features/cluster/etcd/client.ts';
import { EtcdEngine } from '../../../src/features/cluster/etcd/engine.ts';
import { Journal } from '../../../src/core/store/journal/journal.ts';
import { Servers as PostgresServers } from '../../../src/features/cluster/postgres/connection.ts';
import { PostgresEngine } from '../../../src/features/cluster/postgres/engine.ts';
import type { Reducers } from '../../../src/core/store/reducers.ts';
import type { Engine } from '../../../src/features/cluster/log/engine.ts';
import { LogStore } from '../../../src/features/cluster/log/store.ts';
import type { Store } from '../../../src/core/store/store.ts';
import { DAY_MS } from '../../../src/base/time-units.ts';
import { startEtcd } from '../../support/programs/etcd.ts';
import { Postgres } from '../../support/programs/postgres.ts';

export const STORES = ['journal', 'etcd', 'PostgreSQL'] as const;
export type StoreName = (typeof STORES)[number];

const COMMON = {
  fatal: (error: Error) => {
    throw error;
  },
  log: () => undefined,
  now: () => Date.now(),
};
const RETENTION_MS = 400 * DAY_MS;
/** The benchmark's large records are compressed, so a segment of this size has about as many events as a real one of 2 MiB. */
const SEGMENT_BYTES = 128 * 1024;

/** Runs some work on a new store, which the work must open. @param dir an empty folder for a journal */
export async function withStore<T>(
  name: StoreName,
  { dir, reducers }: { readonly dir: string; readonly reducers: Reducers },
  work: (store: Store) => Promise<T>,
): Promise<T> {
  const run = (store: Store) => work(store).finally(() => store.close());
  if (name === 'journal') return run(journalIn(dir, reducers));
  if (name === 'etcd') {
    const etcd = await startEtcd();
    const client = new EtcdClient({ endpoints: etcd.endpoints, now: COMMON.now, timeoutMs: 30_000 });
    return run(logOn(new EtcdEngine(client, '/history/'), reducers)).finally(() => etcd.stop());
  }
  const postgres = await Postgres.start();
  const options = { schema: 'history', application: 'bench', retentionMs: () => RETENTION_MS, changeMs: 30_000 };
  const engine = new PostgresEngine({ servers: new PostgresServers(postgres.url), ...options });
  return run(logOn(engine, reducers)).finally(() => postgres.stop());
}

/** @param compactBytes the default is that of a server */
export function journalIn(dir: string, reducers: Reducers, compactBytes = 16 * 1024 * 1024): Journal {
  return new Journal({
    ...COMMON,
    dir,
    reducers,
    requireExisting: false,
    accept: () => undefined,
    compactBytes,
    compactRatio: 2,
  });
}

function logOn(engine: Engine, reducers: Reducers): LogStore {
  return new LogStore({
    ...COMMON,
    engine,
    reducers,
    node: 'n1',
    self: thisProcess(),
    overtaken: () => undefined,
    retentionMs: () => RETENTION_MS,
    clock: () => performance.now(),
    word: () => randomBytes(8).toString('hex'),
    segmentBytes: SEGMENT_BYTES,
  });
}

/** The CPU time of this process so far, in milliseconds. */
export function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

/** Waits until a store has finished its background work, which shows as a second in which this process is nearly idle. */
export async function backgroundDone(): Promise<void> {
  for (let before = -Infinity; cpuMs() - before > 15;) {
    before = cpuMs();
    await delay(1000);
  }
}
