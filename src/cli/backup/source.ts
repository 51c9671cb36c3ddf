import { PoolError } from '../../base/errors.ts';
import type { Receive } from '../../server/migration/backup.ts';
import type { Context } from '../command.ts';
import { databaseConfigOf, type DataLocation, locationsOf } from '../flags/database.ts';
import { targetOf } from '../connect/target.ts';

/** The flags that name a database; the same for backup and restore. */
export const DATABASES = { etcd: 'etcd', postgres: 'postgres' } as const;

/** Passes the lines of a backup to `receive`. The flags choose the source: a data folder, a database, or the service. */
export async function readBackupLines(context: Context, receive: Receive): Promise<void> {
  const { input, env, client } = context;
  const history = !input.on('without-history');
  const { db } = targetOf(input.flags, env);
  const folder = db === undefined ? [] : [{ kind: 'folder', value: db } as const];
  const [place, other] = [...folder, ...locationsOf(input, DATABASES)];
  const node = input.text('node-data');
  if (other || (place && node !== undefined)) {
    throw new PoolError('usage', 'Specify only one of --db, --etcd, --postgres, and --node-data', { field: '--db' });
  }
  if (!place && node === undefined) return receive((await client()).backup({ history }));

  const [{ emptyReducers, withClusterSource, withLoneMember }, { backupCluster, backupFolder }, { packageVersion }] =
    await Promise.all([
      import('../../server/wiring/offline.ts'),
      import('../../server/migration/backup.ts'),
      import('../../base/process/version.ts'),
    ]);
  const how = { created: new Date().toISOString(), application: packageVersion(), withHistory: history };
  if (place?.kind === 'folder') return backupFolder(place.value, emptyReducers(), how, receive);

  const backUp = async (at: DataLocation) =>
    withClusterSource(await databaseConfigOf(context, at), (cluster) =>
      backupCluster(cluster, emptyReducers(), how, receive),
    );
  if (place) return backUp(place);
  return withLoneMember(node ?? '', input.text('etcd-binary') ?? 'etcd', (value) => backUp({ kind: 'etcd', value }));
}
