import { createReadStream } from 'node:fs';
import { text } from 'node:stream/consumers';

/**
 * Reads a file that another node may have replaced. `readFile` could return only its beginning: it stops at the size of the file, which the
 * kernel caches for a second on pmxcfs.
 */
export function readToEnd(path: string): Promise<string> {
  return text(createReadStream(path));
}

/** Undefined if the file or process does not exist. */
export async function ifPresent<T>(read: Promise<T>): Promise<T | undefined> {
  try {
    return await read;
  } catch (error) {
    if (isGone(error)) return undefined;
    throw error;
  }
}

/** Like {@link ifPresent}, but for /run and /sys. Reads there never block, and a synchronous call costs a fraction of the CPU time. */
export function ifPresentSync<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (isGone(error)) return undefined;
    throw error;
  }
}

/** Whether an error means that the file or process no longer exists. A cgroup that is being removed gives ENODEV. */
function isGone(error: unknown): boolean {
  return ['ENOENT', 'ESRCH', 'ENODEV'].includes((error as NodeJS.ErrnoException).code ?? '');
}
