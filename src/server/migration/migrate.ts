import { PoolError } from '../../base/errors.ts';
import type { ClusterOrigin, ClusterSource, ClusterState } from './cluster-state.ts';
import type { DomainEvent, Reducers } from '../../core/store/reducers.ts';
import { createDataFolder } from '../../core/store/journal/create.ts';
import { inspect, load } from '../../core/store/journal/offline.ts';
import type { Past } from '../../core/store/history.ts';
import { commitsOf, readCluster } from './backup.ts';
import { type StateSummary, stateSummaryOf } from './checksum.ts';
import { pastOf } from './past.ts';

// This folder moves a whole state between data folders, clusters, and backup files. This file copies the state and its history between data
// folders and the databases of clusters. Each copy of a state is read back and compared with the original by its `StateSummary`
// (checksum.ts).
//
// A cluster is read through a `ClusterSource`, and written through `ClusterState` (cluster-state.ts). backup.ts and restore.ts write and
// load backups, and convert-etcd.ts converts the legacy layout (legacy-etcd.ts) in place.

interface MigrationOptions {
  readonly withHistory?: boolean;
}

/**
 * Copies the state of a data folder to a cluster. The folder does not change, and stays locked until the end.
 *
 * @param registry the event families that may be in the folder; their state is not used
 * @throws PoolError `data_mismatch` when the cluster has data already; `data_locked` when a server uses the folder
 */
export function toCluster(
  dir: string,
  cluster: ClusterState,
  registry: Reducers,
  options: MigrationOptions = {},
): Promise<StateSummary> {
  return inspect(dir, registry, async (reducers, origin) => {
    const past = await pastBefore(origin, options);
    return copy(reducers, cluster, () => cluster.writeHistory(past));
  });
}

/**
 * Copies the state of a cluster to a new data folder. The cluster does not change.
 *
 * @param registry the event families that may be in the cluster; their state is not used
 * @param created milliseconds since 1970
 * @throws PoolError `data_mismatch` when the folder has data already, or the cluster has none; `data_locked` while nodes run
 */
export async function fromCluster(
  cluster: ClusterSource,
  dir: string,
  registry: Reducers,
  created: number,
  options: MigrationOptions = {},
): Promise<StateSummary> {
  const { reducers, past } = await stateOf(cluster, registry, options);
  const summary = stateSummaryOf(reducers);
  await cluster.refuseLive(); // a node may have started meanwhile
  await createDataFolder(dir, reducers.snapshot(), new Date(created).toISOString(), { past });
  verifyMigration(summary, await load(dir, registry));
  return summary;
}

/** Copies the state of a cluster to another one, in another database. @throws PoolError as the functions above */
export async function betweenClusters(
  from: ClusterSource,
  to: ClusterState,
  registry: Reducers,
  options: MigrationOptions = {},
): Promise<StateSummary> {
  const { reducers, past } = await stateOf(from, registry, options);
  return copy(reducers, to, async () => {
    await to.writeHistory(past);
    await from.refuseLive();
  });
}

async function stateOf(cluster: ClusterSource, registry: Reducers, options: MigrationOptions) {
  await cluster.refuseLive();
  const { reducers, origin } = await readCluster(cluster, registry);
  return { reducers, past: await pastBefore(origin, options) };
}

/** Reads the history once to count it, so that a damaged history stops the migration before anything is written. */
async function pastBefore(origin: ClusterOrigin, { withHistory = true }: MigrationOptions): Promise<Past> {
  if (!withHistory) return pastOf(origin.position, 0, () => Promise.resolve());

  let count = 0;
  try {
    for await (const { events } of commitsOf(origin)) count += events.length;
  } catch (error) {
    if (!(error instanceof PoolError) || error.code !== 'position_gone') throw error;
    const text = 'Nothing was moved, because the history is damaged. To move everything else, add --without-history';
    throw new PoolError('data_corrupt', text);
  }

  return pastOf(origin.position, count, async (add) => {
    for await (const { events } of commitsOf(origin)) await add(events);
  });
}

/**
 * Writes a state to a cluster, verifies the copy, and publishes it, so that nodes can start on it.
 *
 * @param confirm called before the copy is published, to write the history or to check the original; a rejection stops the migration
 */
export async function copy(
  reducers: Reducers,
  cluster: ClusterState,
  confirm: () => Promise<void>,
): Promise<StateSummary> {
  const summary = stateSummaryOf(reducers);
  await cluster.write(reducers.snapshot().events);
  const written = reducers.empty();
  for await (const event of cluster.written()) admit(written, event);
  verifyMigration(summary, written);
  await confirm();
  await cluster.publish();
  return summary;
}

function admit(reducers: Reducers, event: DomainEvent): void {
  const violation = reducers.admit(event);
  if (violation !== undefined) throw new PoolError('data_corrupt', `The copy is inconsistent: ${violation}`);
}

export function verifyMigration(expected: StateSummary, reducers: Reducers): void {
  const found = stateSummaryOf(reducers);
  const wrong = (Object.keys(expected) as (keyof StateSummary)[]).find((name) => expected[name] !== found[name]);
  if (wrong === undefined) return;
  const what = `${wrong} is ${found[wrong]} instead of ${expected[wrong]}`;
  throw new PoolError('data_corrupt', `The copy differs from the original: ${what}. Do not start from the copy`, {
    field: wrong,
  });
}
