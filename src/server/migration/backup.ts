import { backupLines } from '../../core/store/backup/write.ts';
import type { Delivered } from '../../core/store/delivered.ts';
import type { Reducers } from '../../core/store/reducers.ts';
import { inspect } from '../../core/store/journal/offline.ts';
import { PoolError } from '../../base/errors.ts';
import type { ClusterOrigin, ClusterSource } from './cluster-state.ts';

export interface OfflineBackup {
  /** RFC 3339. */
  readonly created: string;
  /** Version of this ippool. */
  readonly application: string;
  readonly withHistory: boolean;
}

/** Receives the lines of a backup. */
export type Receive = (lines: AsyncIterable<string>) => Promise<void>;

/**
 * Backs up a data folder that no server uses. The folder does not change, and stays locked until all lines are received.
 *
 * @param registry the event families that the folder may contain; their state is not used
 * @throws PoolError `data_locked`, `data_corrupt`, `data_mismatch`
 */
export function backupFolder(dir: string, registry: Reducers, how: OfflineBackup, receive: Receive): Promise<void> {
  return inspect(dir, registry, (reducers, origin) => receive(linesOf(reducers, origin, how)));
}

/** Backs up the database of a cluster, whose nodes may run. @throws PoolError `data_mismatch` when it has no data */
export async function backupCluster(
  cluster: ClusterSource,
  registry: Reducers,
  how: OfflineBackup,
  receive: Receive,
): Promise<void> {
  const { reducers, origin } = await readCluster(cluster, registry);
  await receive(linesOf(reducers, origin, how));
}

/** @throws PoolError `data_mismatch` when the database has no data */
export async function readCluster(cluster: ClusterSource, registry: Reducers) {
  const reducers = registry.empty();
  const origin = await cluster.read(reducers);
  if (reducers.isEmpty()) throw new PoolError('data_mismatch', `${cluster.place} has no data`);
  return { reducers, origin };
}

function linesOf(
  reducers: Reducers,
  origin: ClusterOrigin,
  { created, application, withHistory }: OfflineBackup,
): AsyncIterable<string> {
  const snapshot = reducers.snapshot();
  const history = withHistory ? commitsOf(origin) : undefined;
  return backupLines({ created, application, position: origin.position, snapshot, history });
}

/** Yields the history that leads up to a state, oldest first. */
export async function* commitsOf({ position, history, corrections = [] }: ClusterOrigin): AsyncGenerator<Delivered> {
  for await (const delivered of history.after()) {
    if (delivered.position > position) break;
    yield delivered;
  }
  if (corrections.length > 0) yield { position, source: 'replay', events: corrections };
}
