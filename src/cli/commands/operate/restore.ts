import { PoolError } from '../../../errors.ts';
import { DATABASES } from '../../backup/source.ts';
import type { Command } from '../../command.ts';
import { configOf, NODE_FLAGS, nameOf, type DataLocation, locationsOf } from '../../database.ts';
import { factsOf } from '../../output/summary.ts';

export const restore: Command = {
  words: 'restore',
  group: 'Service',
  operand: '<file>',
  operandCompletes: 'file',
  help: 'Restore a backup, or the newest one in a folder, to a data folder, etcd, or PostgreSQL',
  flags: [
    { name: 'db', kind: 'text', completes: 'folder', help: 'New data folder to restore to' },
    { name: 'etcd', kind: 'list', help: 'Endpoints of an etcd without data of ippool, to restore to' },
    { name: 'postgres', kind: 'text', help: 'URL of a PostgreSQL without data of ippool, to restore to' },
    {
      name: 'node-data',
      kind: 'text',
      completes: 'folder',
      help: 'Folder of a new node with an etcd of its own, as cluster init makes it',
    },
    {
      name: 'replace',
      kind: 'switch',
      help: 'Keep the files of a data folder in a folder below it, instead of refusing it',
    },
    { name: 'dry-run', kind: 'switch', help: 'Only check the backup, and show what it has' },
    ...NODE_FLAGS,
    { name: 'json', kind: 'switch', help: 'Print JSON, errors too' },
  ],
  examples: ['restore ippool.backup.gz --db ippool-data', 'restore ippool.backup.gz --dry-run'],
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
      import('../../../compose/offline.ts'),
      import('../../../migration/restore.ts'),
      import('../../backup/open.ts'),
    ]);
    if (place && place.kind !== 'folder' && input.on('replace')) {
      const text = '--replace is for data folders: name another place with --etcd-prefix or --postgres-schema';
      throw new PoolError('usage', text, { field: '--replace' });
    }
    return withFile(named, async (file, path) => {
      const loaded = await loadBackup(path, emptyReducers(), file);
      const { head, counts, summary } = loaded;
      const now = Date.now();
      const keepIn = input.on('replace')
        ? `before-restore-${new Date(now).toISOString().replaceAll(':', '-')}`
        : undefined;
      const restoreTo = async (target: DataLocation): Promise<void> => {
        if (target.kind === 'folder') return restoreFolder(loaded, target.value, now, keepIn);
        const config = await configOf(context, target);
        const write = () => withClusterState(config, (cluster) => restoreCluster(loaded, cluster));
        return target.kind === 'node' ? withNewMember(config, write) : write();
      };
      const isFrozen = disarm(loaded, now);
      if (place && !isDry) await restoreTo(place);
      const { created, position, application } = head;
      const title = place && !isDry ? `Restored ${file} to ${nameOf(place)}` : `${file} is sound`;
      await out.value({ file, created, position, application, history: counts.history, ...summary }, title, [
        ['Created', `${created} by ippool ${application}`],
        ...factsOf(summary),
        ['History', `${counts.history} changes`],
      ]);
      if (place && !isDry && !out.isJson) {
        await out.line(
          `Hint: what was allocated after ${created} is free now. Before new VMs start, allocate again what VMs use`,
        );
        if (isFrozen)
          await out.line(
            'Hint: all providers are frozen. Sync them, look at the drift, then: ippool provider unfreeze',
          );
      }
      return 0;
    });
  },
};
