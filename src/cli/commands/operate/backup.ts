import { PoolError } from '../../../base/errors.ts';
import type { WrittenBackup } from '../../backup/write.ts';
import { readBackupLines } from '../../backup/source.ts';
import type { Command, Context } from '../../command.ts';
import { NODE_FLAGS } from '../../flags/database.ts';
import { flagError } from '../../parse/input.ts';
import { sizeText } from '../../output/size.ts';
import { summaryFactsOf } from '../../output/summary.ts';

export const backup: Command = {
  words: 'backup',
  group: 'Service',
  operand: '<file>',
  operandCompletes: 'file',
  help: 'Back up the data, without the CA, to a file or a folder, while the service runs',
  flags: [
    { name: 'every', kind: 'text', help: 'Keep running, and write a backup to the folder at this interval: 12h, 1d' },
    { name: 'keep', kind: 'text', help: 'Keep this many backups in the folder, and delete older ones' },
    { name: 'without-history', kind: 'switch', help: 'Leave out the history and the audit log' },
    { name: 'etcd', kind: 'list', help: 'Back up directly from the etcd at these endpoints' },
    { name: 'postgres', kind: 'text', help: 'Back up directly from the PostgreSQL database at this URL' },
    {
      name: 'node-data',
      kind: 'text',
      completes: 'folder',
      help: 'Back up from the folder of a node whose cluster is lost',
    },
    ...NODE_FLAGS,
  ],
  flagGroups: {
    'From a database': [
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
  examples: [
    'backup ippool.backup.gz',
    'backup /var/backups/ippool --every 1d --keep 7',
    'backup - | ssh vault "cat > ippool.backup.gz"',
  ],
  run: async (context) => {
    const { input, out } = context;
    const { operand: path = '' } = input;
    const every = input.seconds('every');
    const keep = input.whole('keep', 1, 100_000);
    if (every !== undefined && every < 1) throw flagError('every', 'must be at least 1s');

    const [{ printBackup, writeBackup }, { isFolder }] = await Promise.all([
      import('../../backup/write.ts'),
      import('../../backup/series.ts'),
    ]);
    const isSeries = every !== undefined || keep !== undefined || (await isFolder(path));

    if (path === '-') {
      if (isSeries) throw new PoolError('usage', '--every and --keep need a folder instead of -', { field: '--every' });
      if (out.stdout.isTTY === true) {
        throw new PoolError('usage', 'Cannot write a backup to a terminal: specify a file, or redirect the output', {
          field: 'FILE',
        });
      }
      await readBackupLines(context, (lines) => printBackup(out.stdout, lines));
    } else if (isSeries) {
      await writeSeries(context, path, every, keep);
    } else {
      await readBackupLines(context, async (lines) => print(context, path, await writeBackup(path, lines)));
    }
    return 0;
  },
};

/** Writes one backup to a folder. With `every`, in seconds, it keeps writing backups at that interval. */
async function writeSeries(context: Context, folder: string, every?: number, keep?: number): Promise<void> {
  const [{ writeBackup }, { makeSeries, nextInSeries, prune, seriesIn }, { repeat }] = await Promise.all([
    import('../../backup/write.ts'),
    import('../../backup/series.ts'),
    import('../../backup/schedule.ts'),
  ]);

  await makeSeries(folder);
  const now = () => Date.now();
  const write = async () => {
    const file = nextInSeries(folder, now());
    await readBackupLines(context, async (lines) => print(context, file, await writeBackup(file, lines)));
    if (keep !== undefined) await prune(folder, file, keep, now());
  };
  if (every === undefined) return write();

  const { out, printError } = context;
  await repeat(write, {
    every: every * 1000,
    last: (await seriesIn(folder)).at(-1)?.time,
    now,
    failed: (error, retry) => {
      printError(error);
      if (!out.isJson) out.note(`Retrying in ${Math.ceil(retry / 1000)} s`);
    },
  });
}

async function print({ out }: Context, file: string, { head, counts, size, summary }: WrittenBackup): Promise<void> {
  const { position, created } = head;
  await out.value({ file, size, created, position, history: counts.history, ...summary }, `Backed up to ${file}`, [
    ...summaryFactsOf(summary, out),
    ['History', `${counts.history} changes, up to position ${Number(position)}`],
    ['Size', sizeText(size)],
  ]);
}
