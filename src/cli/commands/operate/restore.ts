import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import { PoolError } from '../../../base/errors.ts';
import { shellWord } from '../../../base/shell-quote.ts';
import { describeAwaited, firstFew, type WaitReasons, waitRemedyOf } from '../../../base/wait-words.ts';
import { nodeStateIn } from '../../../config/node-folder.ts';
import type { LoadedBackup } from '../../../server/migration/restore.ts';
import { DATABASES } from '../../backup/source.ts';
import type { Command } from '../../command.ts';
import { databaseConfigOf, NODE_FLAGS, databaseNameOf, type DataLocation, locationsOf } from '../../flags/database.ts';
import { wrapAdvice } from '../../help/wrap.ts';
import { printable } from '../../output/printable.ts';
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
    {
      name: 'revocations-from',
      kind: 'text',
      completes: 'file',
      help: 'A later backup, such as one of the data that you replace; its revoked tokens stay revoked',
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
      { waitAfterRestore },
      { accessInCopy, keepRevocations, requireLater },
      { withFile },
    ] = await Promise.all([
      import('../../../server/wiring/offline.ts'),
      import('../../../server/migration/restore.ts'),
      import('../../../server/migration/restored-wait.ts'),
      import('../../../server/migration/revocations.ts'),
      import('../../backup/open.ts'),
    ]);

    if (place && place.kind !== 'folder' && input.on('replace')) {
      const text =
        '--replace works only with --db: in a database, back up the data, and restore to an unused --etcd-prefix or --postgres-schema with --revocations-from that backup';
      throw new PoolError('usage', text, { field: '--replace' });
    }

    return withFile(named, async (file, path) => {
      if (place?.kind === 'folder') await refuseNodeFolder(place.value, file === path ? file : 'FILE');
      const loaded = await loadBackup(path, emptyReducers(), file);
      const { head, counts, summary } = loaded;
      if (!place) await refuseStaleAdminToken(named, file, loaded);

      const readAccess = async (name: string, laterPath: string) => {
        const copy = await loadBackup(laterPath, emptyReducers(), name);
        requireLater(copy, loaded);
        return accessInCopy(copy);
      };
      const laterBackup = input.text('revocations-from');
      const newer = laterBackup === undefined ? undefined : await withFile(laterBackup, readAccess);

      const now = Date.now();
      const keepIn = input.on('replace')
        ? `before-restore-${new Date(now).toISOString().replaceAll(':', '-')}`
        : undefined;
      const replaced = keepIn && !isDry ? place?.value : undefined;
      const { later, notes } = await keepRevocations(loaded, replaced, newer);
      const restoreTo = async (target: DataLocation): Promise<void> => {
        if (target.kind === 'folder') return restoreFolder({ ...loaded, later }, target.value, now, keepIn);
        const config = await databaseConfigOf(context, target);
        const write = () => withClusterState(config, (cluster) => restoreCluster({ ...loaded, later }, cluster));
        return target.kind === 'node' ? withNewMember(config, write) : write();
      };
      const changes = disarm(loaded, now);
      if (place && !isDry) await restoreTo(place);

      const { created, position, application } = head;
      const title = place && !isDry ? `Restored ${file} to ${databaseNameOf(place)}` : `${file} is sound`;
      await out.value({ file, created, position, application, history: counts.history, ...summary }, title, [
        ['Created', `${created} by ippool ${application}`],
        ...summaryFactsOf(summary, out),
        ['History', `${counts.history} changes`],
      ]);

      if (place && !isDry && out.isJson) for (const note of notes) out.warn(note);
      if (place && !isDry && !out.isJson) {
        const wait = waitAfterRestore(loaded.reducers, changes);
        for (const hint of [...notes, ...hintsOn(created, wait)]) {
          await out.line(wrapAdvice(printable(`Hint: ${hint}`), 0, out.columns));
        }
        if (changes.some(({ type }) => type === 'freeze_set')) {
          await out.line(
            'Hint: all providers are frozen. Sync them, look at the drift, then: ippool provider unfreeze',
          );
        }
      }
      return 0;
    });
  },
};

/** Tests the admin token in a folder of copies as `setup server --restore` will, so that a rotation shows before the recovery. */
async function refuseStaleAdminToken(folder: string, file: string, { reducers }: LoadedBackup): Promise<void> {
  const copy = join(folder, 'admin.token');
  if (!existsSync(copy)) return;

  const { ADMIN_TOKEN_PATH, savedSecretIn } = await import('../../setup/server/admin.ts');
  const { siteFactsOf } = await import('../../../server/wiring/backup-facts.ts');
  if (siteFactsOf(reducers, Date.now()).isAdmin(savedSecretIn(copy) ?? '')) return;

  const text = `The backup is readable, but ${copy} is not an admin token of ${basename(file)}, so a recovery would be refused. If the token was rotated, copy a new backup and the current secret, normally in ${ADMIN_TOKEN_PATH}`;
  throw new PoolError('precondition_failed', text);
}

/** Says what happens to new VMs once the server runs. @param created when the backup was made */
function hintsOn(created: string, wait: WaitReasons | undefined): string[] {
  const lacking = `the backup lacks the addresses that were allocated after ${created}.`;
  if (!wait) return [`${lacking} It names no host to wait for, so new VMs can get them. See docs/operate/recovery.md`];

  const { awaited, networks = [] } = wait;
  const hints = [`${lacking} Hosts bring back their own, but not those of plain curl or of commands.`];
  if (awaited.length > 0) hints.push(`new VMs wait until ippool has heard from ${describeAwaited(awaited)}.`);
  if (networks.length > 0) {
    hints.push(`new VMs in ${firstFew(networks)} wait for ippool resume, because no host reports the addresses there.`);
  }
  return [...hints, `start the server. ${waitRemedyOf(wait)}`];
}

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
