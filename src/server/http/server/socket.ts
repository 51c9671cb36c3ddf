import { existsSync, lstatSync } from 'node:fs';
import { type FileHandle, open, unlink } from 'node:fs/promises';
import { connect, type Server } from 'node:net';
import { dirname } from 'node:path';
import { PoolError } from '../../../base/errors.ts';
import { flock } from '../../../base/process/flock.ts';

/** This umask gives the socket the mode 0660: read and write for its user and group. */
const UMASK = 0o117;

/** How long other processes may take to bind their sockets in the same folder. */
const LOCK_MS = 5_000;

/**
 * Binds a server to a Unix socket. A stale socket file, on which no process listens, is replaced.
 *
 * The folder is locked from the first attempt until the server listens. Otherwise, if two processes start at the same time, one could
 * mistake the other's new socket for the stale one and remove it, which would leave the other process unreachable.
 *
 * @throws PoolError `listen_failed`
 */
export async function bindSocket(server: Server, path: string): Promise<void> {
  await using folder = await open(dirname(path)).catch((cause: unknown) => {
    throw bindError(path, cause);
  });
  if (!(await lock(folder, path))) throw failed(path, 'another process has locked its folder: try again', undefined);
  await bind(server, path).catch(async (cause: unknown) => {
    if (!isInUse(cause)) throw bindError(path, cause);
    await removeStale(path, cause);
    await bind(server, path).catch((error: unknown) => {
      throw bindError(path, error);
    });
  });
}

async function lock(folder: FileHandle, path: string): Promise<boolean> {
  try {
    return await flock(folder.fd, LOCK_MS);
  } catch (cause) {
    throw failed(path, (cause as Error).message, cause);
  }
}

/** @throws PoolError `listen_failed` if the file is not a stale socket */
async function removeStale(path: string, cause: unknown): Promise<void> {
  if (lstatSync(path, { throwIfNoEntry: false })?.isSocket() === false) {
    throw failed(path, 'the file exists and is not a socket: choose another --socket', cause);
  }
  if (await hasListener(path)) {
    throw failed(path, 'another process listens there: stop it, or choose another --socket', cause);
  }
  await unlink(path).catch((error: unknown) => {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return;
    throw failed(path, 'this user may not replace the stale socket: delete it, or choose another --socket', error);
  });
}

function bind(server: Server, path: string): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    // `listen` creates the file before it returns, so the umask affects no other file, and the mode is right from the start.
    const umask = process.umask(UMASK);
    try {
      server.listen(path, () => {
        server.off('error', reject);
        resolve();
      });
    } finally {
      process.umask(umask);
    }
  });
}

function isInUse(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === 'EADDRINUSE';
}

/** Whether a process listens on a socket. Any error but ECONNREFUSED and ENOENT, such as a full backlog, counts as a listener. */
function hasListener(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const probe = connect(path);
    const settle = (found: boolean) => {
      probe.destroy();
      resolve(found);
    };
    probe.once('connect', () => settle(true));
    probe.once('error', ({ code }: NodeJS.ErrnoException) => settle(code !== 'ECONNREFUSED' && code !== 'ENOENT'));
  });
}

function bindError(path: string, cause: unknown): PoolError {
  const { code, message } = cause as NodeJS.ErrnoException;
  // libuv reports a missing folder as EACCES.
  if (!existsSync(dirname(path))) {
    return failed(path, 'its folder does not exist: create it, or choose another --socket', cause);
  }
  if (code !== 'EACCES') return failed(path, message, cause);
  return failed(path, 'permission denied: correct the permissions of the folder', cause);
}

function failed(path: string, remedy: string, cause: unknown): PoolError {
  return new PoolError('listen_failed', `Cannot listen on the socket ${path}: ${remedy}`, { socket: path }, cause);
}
