// An empty file says that the hosts of `serve --wait-for` have been heard since the folder's data was created, restored, or repaired with loss.
import { lstat, open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { REPLACING } from './file.ts';
import { ioError, syncDataFolder } from './folder.ts';

const HEARD_MARKER = 'hosts-heard';

export async function hasHeardMarker(dir: string): Promise<boolean> {
  const stats = await lstat(join(dir, HEARD_MARKER)).catch(() => undefined);
  return stats?.isFile() === true;
}

export async function writeHeardMarker(dir: string): Promise<void> {
  const file = await open(join(dir, HEARD_MARKER), REPLACING, 0o600);
  await file.close();
  await syncDataFolder(dir);
}

/** Call it before the data changes, so that no crash leaves the marker beside other data. @throws PoolError `data_io` */
export async function removeHeardMarker(dir: string): Promise<void> {
  if (!(await hasHeardMarker(dir))) return;

  const path = join(dir, HEARD_MARKER);
  await rm(path).catch((cause: unknown) => {
    throw ioError(`delete ${path}`, cause);
  });
  await syncDataFolder(dir);
}
