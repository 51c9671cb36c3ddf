// In a folder of release 1.2.0, an empty file says that the hosts of `serve --wait-for` have been heard. The first start moves that into the data.
import { lstat, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { ioError, syncDataFolder } from './folder.ts';

const HEARD_MARKER = 'hosts-heard';

export async function hasHeardMarker(dir: string): Promise<boolean> {
  const stats = await lstat(join(dir, HEARD_MARKER)).catch(() => undefined);
  return stats?.isFile() === true;
}

/** @throws PoolError `data_io` */
export async function removeHeardMarker(dir: string): Promise<void> {
  if (!(await hasHeardMarker(dir))) return;

  const path = join(dir, HEARD_MARKER);
  await rm(path).catch((cause: unknown) => {
    throw ioError(`delete ${path}`, cause);
  });
  await syncDataFolder(dir);
}
