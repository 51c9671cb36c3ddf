import { closeSync, constants, lstatSync, openSync, readlinkSync, statSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { shellWord } from '../shell-quote.ts';
import { flock } from './flock.ts';

/** Makes renames and new names in a folder durable. */
export async function syncFolder(dir: string): Promise<void> {
  const handle = await open(dir, constants.O_RDONLY | constants.O_DIRECTORY);
  await handle.sync().finally(() => handle.close());
}

/**
 * Returns the target of a symbolic link, even a missing one, or else the path itself. systemd makes /var/lib/ippool a link, and a disk must
 * be mounted on its target.
 */
export function followLink(path: string): string {
  try {
    return resolve(dirname(path), readlinkSync(path));
  } catch {
    return path;
  }
}

interface LockOptions {
  /** Creates the folder if it is missing. */
  readonly create: () => void;
  /** The error for a folder that cannot be created or opened. */
  readonly unusable: (cause: unknown) => Error;
  /** The error for a folder that another process has locked. */
  readonly locked: () => Error;
}

/** Locks a folder for this process. @returns the descriptor, which holds the lock until it is closed @throws also as {@link flock} */
export async function lockFolder(dir: string, { create, unusable, locked }: LockOptions): Promise<number> {
  let fd: number;
  try {
    create();
    fd = openSync(dir, 'r');
  } catch (cause) {
    throw unusable(cause);
  }
  try {
    if (await flock(fd, 0)) return fd;
    throw locked();
  } catch (error) {
    closeSync(fd);
    throw error;
  }
}

/** Returns the message for a failed write to a folder. @param what describes the folder's contents */
export function unwritableText(what: string, dir: string, cause: unknown): string {
  const remedy =
    foreignFileAdvice(cause) ??
    'Make sure that the user who runs ippool can write to this folder, and that its disk is not full';
  return `Cannot write ${what} in ${dir} (${(cause as Error).message}). ${remedy}`;
}

/**
 * Returns advice if access was denied to another user's file in our own folder, such as a file left by a run with sudo. Returns
 * undefined for any other error. The advice is to run chown, which would be wrong in another user's folder: it may belong to a service.
 */
export function foreignFileAdvice(cause: unknown): string | undefined {
  const { code, path } = cause as NodeJS.ErrnoException;
  if (path === undefined || (code !== 'EACCES' && code !== 'EPERM')) return undefined;
  const dir = dirname(resolve(path));
  try {
    const file = lstatSync(path);
    const { uid, gid } = statSync(dir);
    if (!file.isFile() || file.uid === uid || uid !== process.geteuid?.()) return undefined;
    const owner = file.uid === 0 ? 'root' : `user ${file.uid}`;
    // Without the slash, chown would change only the link that systemd puts in the folder's place.
    return `${path} belongs to ${owner}, but ippool runs as user ${uid}. As root, run: chown -R ${uid}:${gid} ${shellWord(`${dir}/`)}`;
  } catch {
    return undefined;
  }
}
