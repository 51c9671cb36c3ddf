import { closeSync, constants, openSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { flock } from './flock.ts';

/** Makes renames and new names in a folder durable. */
export async function syncFolder(dir: string): Promise<void> {
  const handle = await open(dir, constants.O_RDONLY | constants.O_DIRECTORY);
  await handle.sync().finally(() => handle.close());
}

interface LockOptions {
  /** Creates the folder if it is missing. */
  readonly create: () => void;
  /** The error for a folder that cannot be created or opened. */
  readonly unusable: (cause: unknown) => Error;
  /** The error for a folder that another process has locked. */
  readonly locked: () => Error;
}

/** Takes a folder for this process. @returns the descriptor, which has the lock until it is closed @throws also as {@link flock} */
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

/** The message for an error of the file system. @param what the content of the folder */
export function unwritableText(what: string, dir: string, cause: unknown): string {
  const remedy = 'Make sure that the user who runs ippool can write to this folder, and that its disk is not full';
  return `Cannot write ${what} in ${dir} (${(cause as Error).message}). ${remedy}`;
}
