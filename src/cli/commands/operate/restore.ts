import { existsSync } from 'node:fs';
import { PoolError } from '../../../base/errors.ts';
import { shellWord } from '../../../base/shell-quote.ts';
import { nodeStateIn } from '../../../config/node-folder.ts';
import { DATABASES } from '../../backup/source.ts';
import type { Command } from '../../command.ts';
import { databaseConfigOf, NODE_FLAGS, databaseNameOf, type DataLocation, locationsOf } from '../../flags/database.ts';
import { summaryFactsOf } from '../../output/summary.ts';

export const restore: Command = {
  words: 'restore',
  group: 'Service',
  operand: '<file>',
  operandCompletes: 'file',
  help: 'Restore a backup, or the newest one in a folder, to a data folder, etcd, or PostgreSQL',
  flags: [
    {
      name: 'db',
      alias: 'data',
      kind: 'text',
      completes: 'folder',
      help: 'New data folder to restore to; also --data',
    },
    { name: 'etcd', kind: 'list', help: 'Endpoints of the etcd to restore to; it must hold no ippool data' },
    {
      name: 'postgres',
      kind: 'text',
      help: 'URL of the PostgreSQL database to restore to; it must hold no ippool data',
    },
    {
      name: 'node-data',
      kind: 'text',
      completes: 'folder',
      help: 'Folder of a new cluster node to restore to, created by cluster init',
    },
    {
      name: 'replace',
      kind: 'switch',
      help: 'Restore over an existing data folder, moving its files to a subfolder',
    },
    { name: 'dry-run', kind: 'switch', help: 'Only check the backup and show what it contains' },
    ...NODE_FLAGS,
    { name: 'json', kind: 'switch', help: 'Print results and errors as JSON' },
  ],
  flagGroups: {
    'To a database': [
      'etcd',
      'postgres',
      'node-data',
      'etcd-binary',
      'etcd-ca',
      'etcd-cert',
      'etcd-key',
      'etcd-prefix',
      'postgres-schema',
    ],
  },
  examples: ['restore ippool.backup.gz --data restored-data', 'restore ippool.backup.gz --dry-run'],
  isLocal: true,
  run: async (context) => {
    const { input, out } = context;
    const { operand: named = '' } = input;
    const isDry = input.on('dry-run');
    const [place, other] = locationsOf(input, { folder: 'db', node: 'node-data', ...DATABASES });
    if (other || (!place && !isDry)) {
      const text =
        'restore needs one of --db DIR, --etcd URLS, --postgres URL, and --node-data DIR; or --dry-run, which only checks the backup';
      throw new PoolError('usage', text, { field: '--db' });
    }

    const [
      { emptyReducers, withClusterState, withNewMember },
      { disarm, loadBackup, restoreCluster, restoreFolder },
      { withFile },
    ] = await Promise.all([
      import('../../../server/wiring/offline.ts'),
      import('../../../server/migration/restore.ts'),
      import('../../backup/open.ts'),
    ]);

    if (place && place.kind !== 'folder' && input.on('replace')) {
      const text =
        '--replace works only with --db: in a database, restore to an unused --etcd-prefix or --postgres-schema';
      throw new PoolError('usage', text, { field: '--replace' });
    }

    return withFile(named, async (file, path) => {
      if (place?.kind === 'folder') await refuseNodeFolder(place.value, file === path ? file : 'FILE');
      const loaded = await loadBackup(path, emptyReducers(), file);
      const { head, counts, summary } = loaded;

      const now = Date.now();
      const keepIn = input.on('replace')
        ? `before-restore-${new Date(now).toISOString().replaceAll(':', '-')}`
        : undefined;
      const restoreTo = async (target: DataLocation): Promise<void> => {
        if (target.kind === 'folder') return restoreFolder(loaded, target.value, now, keepIn);
        const config = await databaseConfigOf(context, target);
        const write = () => withClusterState(config, (cluster) => restoreCluster(loaded, cluster));
        return target.kind === 'node' ? withNewMember(config, write) : write();
      };
      const changes = new Set(disarm(loaded, now).map(({ type }) => type));
      if (place && !isDry) await restoreTo(place);

      const { created, position, application } = head;
      const title = place && !isDry ? `Restored ${file} to ${databaseNameOf(place)}` : `${file} is sound`;
      await out.value({ file, created, position, application, history: counts.history, ...summary }, title, [
        ['Created', `${created} by ippool ${application}`],
        ...summaryFactsOf(summary, out),
        ['History', `${counts.history} changes`],
      ]);

      if (place && !isDry && !out.isJson) {
        const how = place.kind === 'folder' ? 'with serve --wait-for or by draining' : 'by draining';
        await out.line(
          `Hint: addresses allocated after ${created} are free again. If several hosts have no agent, make new VMs wait for them ${how} the networks. See docs/operate/recovery.md`,
        );
        if (changes.has('host_reported')) {
          await out.line(
            'Hint: networks with agents allocate nothing until these have registered their VMs again. See: ippool host list',
          );
        }
        if (changes.has('freeze_set')) {
          await out.line(
            'Hint: all providers are frozen. Sync them, look at the drift, then: ippool provider unfreeze',
          );
        }
      }
      return 0;
    });
  },
};

/** Refuses to restore a journal to the data folder of a node, which would never read it. */
async function refuseNodeFolder(folder: string, file: string): Promise<void> {
  const refusal = (text: string) => new PoolError('data_mismatch', `Nothing was restored: ${text}`, { field: '--db' });
  // The first test spares other machines the cost of loading setup.
  if (
    existsSync('/etc/ippool/cluster.json') &&
    (await import('../../setup/server/node/node.ts')).isNodeFolder(folder)
  ) {
    throw refusal(
      `this machine is a cluster node, and keeps its data in etcd. To take the whole service back to this backup, stop ippool on every node, and run here: ippool setup server --restore ${shellWord(file)}`,
    );
  }

  const state = nodeStateIn(folder);
  if (state === undefined) return;
  const remedy =
    state === 'started'
      ? 'Choose another folder, or see "Backup and recovery" in docs/operate/etcd.md'
      : `To start a new cluster from the backup, run: ippool restore ${shellWord(file)} --node-data ${shellWord(folder)}`;
  throw refusal(`${folder} is the folder of a cluster node, which keeps its data in etcd. ${remedy}`);
}
