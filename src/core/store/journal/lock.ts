import { existsSync } from 'node:fs';
import { open, type FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import { PoolError } from '../../../base/errors.ts';
import { flock } from '../../../base/process/flock.ts';
import { LOCKING } from './file.ts';
import { ioError } from './folder.ts';

/**
 * Takes an exclusive lock on a data folder's LOCK file. The lock lasts until this process closes the handle or exits.
 *
 * @param waitMs how long to wait for the lock's holder; the wait restarts whenever the lock passes to another process
 * @throws PoolError `data_locked` when another process has the lock, `data_io` when LOCK cannot be opened or flock(1) is missing
 */
export async function lockDataFolder(
  dir: string,
  flags: typeof LOCKING | 'r' = LOCKING,
  waitMs = 0,
): Promise<FileHandle> {
  const path = join(dir, 'LOCK');
  let handle: FileHandle;
  try {
    handle = await open(path, flags, 0o600);
  } catch (cause) {
    throw ioError(`open ${path}`, cause);
  }

  try {
    let holder = await holderOf(handle);
    while (!(await tryLock(handle, path, waitMs))) {
      const current = await holderOf(handle);
      if (waitMs === 0 || current === holder) {
        throw new PoolError(
          'data_locked',
          `${dir} is in use by another ippool${current ? ` (process ${current})` : ''}: stop it, or use another data folder`,
          { dir },
        );
      }
      holder = current;
    }
    return handle;
  } catch (error) {
    await handle.close();
    throw error;
  }
}

/** Locks a data folder for reading and creates nothing in it; returns undefined if the folder has no LOCK file. */
export async function lockForReading(dir: string): Promise<FileHandle | undefined> {
  return existsSync(join(dir, 'LOCK')) ? lockDataFolder(dir, 'r') : undefined;
}

/**
 * Whether ippool has used this folder, which shows as a process ID in LOCK. The ID is written only after the first journal is durable.
 */
export async function isSigned(lock: FileHandle): Promise<boolean> {
  return (await lock.stat()).size > 0;
}

/** Writes the process ID into LOCK, so that a second process can name the lock's holder. This removes the note of last-stop.ts. */
export async function signLock(lock: FileHandle, pid: number): Promise<void> {
  await lock.truncate();
  await lock.write(`${pid}\n`);
}

/** Returns the ID of the process that last used the folder. */
async function holderOf(lock: FileHandle): Promise<string> {
  const { buffer, bytesRead } = await lock.read(Buffer.alloc(32), 0, 32, 0);
  return buffer.toString('latin1', 0, bytesRead).split('\n')[0] ?? '';
}

async function tryLock(handle: FileHandle, path: string, waitMs: number): Promise<boolean> {
  try {
    return await flock(handle.fd, waitMs);
  } catch (cause) {
    const text = `Cannot lock the data folder: ${(cause as Error).message}, or run ippool serve --memory`;
    throw new PoolError('data_io', text, { path }, cause);
  }
}
