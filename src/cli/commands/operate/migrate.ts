import { PoolError } from '../../../base/errors.ts';
import type { ClusterState } from '../../../server/migration/cluster-state.ts';
import type { Command } from '../../command.ts';
import {
  databaseConfigOf,
  DATABASE_FLAGS,
  databaseNameOf,
  type DataLocation,
  locationsOf,
} from '../../flags/database.ts';
import type { Input } from '../../parse/input.ts';
import { summaryFactsOf } from '../../output/summary.ts';

export const migrate: Command = {
  words: 'migrate',
  group: 'Cluster',
  help: 'Move the data and its history between a folder, etcd, and PostgreSQL, while no server runs',
  flags: [
    { name: 'from', kind: 'text', completes: 'folder', help: 'Data folder to move from' },
    { name: 'from-etcd', kind: 'list', help: 'Endpoints of the etcd to move from' },
    { name: 'from-postgres', kind: 'text', help: 'URL of the PostgreSQL database to move from' },
    { name: 'to', kind: 'text', completes: 'folder', help: 'New data folder to move to' },
    { name: 'to-etcd', kind: 'list', help: 'Endpoints of the etcd to move to; it must hold no ippool data' },
    {
      name: 'to-postgres',
      kind: 'text',
      help: 'URL of the PostgreSQL database to move to; it must hold no ippool data',
    },
    { name: 'without-history', kind: 'switch', help: 'Leave out the history and the audit log' },
    ...DATABASE_FLAGS,
    { name: 'json', kind: 'switch', help: 'Print results and errors as JSON' },
  ],
  flagGroups: { Databases: ['etcd-ca', 'etcd-cert', 'etcd-key', 'etcd-prefix', 'postgres-schema'] },
  examples: [
    'migrate --from ippool-data --to-etcd http://127.0.0.1:2379',
    'migrate --from-postgres postgresql://ippool@db.example.com/ippool --to ippool-data',
  ],
  isLocal: true,
  run: async (context) => {
    const { input, out } = context;
    const from = placeOf(input, 'from');
    const to = placeOf(input, 'to');
    if (from?.kind === to?.kind || !from || !to) throw locationsError();

    const [{ emptyReducers, withClusterSource, withClusterState }, { toCluster, fromCluster, betweenClusters }] =
      await Promise.all([import('../../../server/wiring/offline.ts'), import('../../../server/migration/migrate.ts')]);
    const registry = emptyReducers();
    const options = { withHistory: !input.on('without-history') };
    const clusterAt = async <T>(place: DataLocation, work: (cluster: ClusterState) => Promise<T>): Promise<T> =>
      withClusterState(await databaseConfigOf(context, place), work);

    const summary = await (from.kind === 'folder'
      ? clusterAt(to, (cluster) => toCluster(from.value, cluster, registry, options))
      : withClusterSource(await databaseConfigOf(context, from), (cluster) =>
          to.kind === 'folder'
            ? fromCluster(cluster, to.value, registry, Date.now(), options)
            : clusterAt(to, (other) => betweenClusters(cluster, other, registry, options)),
        ));

    await out.value(
      summary,
      `Moved from ${databaseNameOf(from)} to ${databaseNameOf(to)}. Both have the same content`,
      summaryFactsOf(summary, out),
    );
    return 0;
  },
};

export const migrateStatus: Command = {
  words: 'migrate status',
  group: 'Data folder',
  operand: '<folder>',
  operandCompletes: 'folder',
  help: 'Show the format version of a data folder, and whether this ippool can read it',
  flags: [{ name: 'json', kind: 'switch', help: 'Print results and errors as JSON' }],
  examples: ['migrate status ippool-data'],
  isLocal: true,
  run: async ({ input: { operand: dir = '' }, out }) => {
    const { offline } = await import('../../../server/wiring/offline.ts');
    const { version, newest } = await offline.format(dir);
    const next = version < newest ? `, and writes version ${newest} from its next start on` : '';
    await out.value({ folder: dir, version, newest }, `Folder ${dir}`, [
      ['Version', String(version)],
      ['This ippool', version > newest ? `reads up to version ${newest}: start the newer one` : `reads it${next}`],
    ]);
    return 0;
  },
};

/** Returns the location in the `--from…` or `--to…` flags, or undefined unless exactly one of them is set. */
function placeOf(input: Input, direction: 'from' | 'to'): DataLocation | undefined {
  const names = { folder: direction, etcd: `${direction}-etcd`, postgres: `${direction}-postgres` };
  const [place, other] = locationsOf(input, names);
  return other ? undefined : place;
}

function locationsError(): PoolError {
  const rule =
    'needs one source (--from, --from-etcd, or --from-postgres) and one target of a different kind (--to, --to-etcd, or --to-postgres)';
  return new PoolError('usage', `migrate ${rule}`, { field: '--from' });
}
