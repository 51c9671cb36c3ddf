import { createReadStream, createWriteStream, existsSync } from 'node:fs';
import { mkdtemp, open, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { PoolError } from '../../base/errors.ts';
import { isStandardInput } from '../input/file.ts';
import { isFolder, seriesIn } from './series.ts';

/**
 * Calls `work` with a backup file that can be read several times. A pipe is first copied to a temporary file with mode 0600.
 *
 * @param named a backup file, or a folder of backups, in which case the newest is used
 *
 * @param work receives the name to use in messages, and the path
 *
 * @throws PoolError `usage` for a folder without backups
 */
export async function withFile<T>(named: string, work: (name: string, path: string) => Promise<T>): Promise<T> {
  if (await isFolder(named)) {
    const newest = (await seriesIn(named)).at(-1)?.path;
    if (newest === undefined) {
      throw new PoolError('usage', `${named} contains no backups: specify a backup file`, { field: 'FILE' });
    }
    return work(newest, newest);
  }
  const isPipe = await stat(named).then(
    (found) => !found.isFile(), // such as <(ssh vault cat ippool.backup.gz)
    () => false,
  );
  if (!isPipe && !isStandardInput(named)) return work(named, named);

  return withTemporaryFile(async (path, parent) => {
    const input = isStandardInput(named) ? process.stdin : createReadStream(named);
    await pipeline(input, createWriteStream(path)).catch((cause: unknown) => failCopy(parent, cause));
    return work(isStandardInput(named) ? 'Standard input' : named, path);
  });
}

/** Where /proc can reopen a deleted file, the file is deleted at once, so that not even a killed process leaves it behind. */
async function withTemporaryFile<T>(work: (path: string, parent: string) => Promise<T>): Promise<T> {
  const folder = await makeTemporaryFolder();
  const remove = () => rm(folder, { recursive: true, force: true });
  try {
    const path = join(folder, 'backup');
    const file = await open(path, 'wx', 0o600).catch((cause: unknown) => failCopy(dirname(folder), cause));
    const link = `/proc/self/fd/${file.fd}`;
    const hasLink = existsSync(link);
    if (hasLink) await remove();
    return await work(hasLink ? link : path, dirname(folder)).finally(() => file.close());
  } finally {
    await remove();
  }
}

/** In a container with a read-only root, /tmp is read-only too, but /dev/shm is writable. Another folder is the user's choice. */
async function makeTemporaryFolder(): Promise<string> {
  const makeIn = (parent: string) => mkdtemp(join(parent, 'ippool-restore-'));
  try {
    return await makeIn(tmpdir());
  } catch (cause) {
    if (tmpdir() !== '/tmp') failCopy(tmpdir(), cause);
    return makeIn('/dev/shm').catch(() => failCopy(tmpdir(), cause));
  }
}

function failCopy(parent: string, cause: unknown): never {
  const text =
    `Cannot copy the piped backup to ${parent} (${(cause as Error).message}). ` +
    'Specify a backup file instead. If the temporary folder is read-only or full, you can also set TMPDIR to another one';
  throw new PoolError('internal', text, {}, cause);
}
