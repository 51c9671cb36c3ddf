import { access, constants, mkdir, readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { PoolError } from '../../base/errors.ts';
import { DAY_MS } from '../../base/time-units.ts';

// Manages a folder with a series of backups. Each file is named after its start time: ippool-2026-12-21T03-00-00Z.backup.gz

const NAME = /^ippool-(\d{4}-\d\d-\d\dT\d\d)-(\d\d)-(\d\d)Z\.backup\.gz$/;

export interface SeriesEntry {
  readonly path: string;
  /** Milliseconds since 1970. */
  readonly time: number;
}

export async function isFolder(path: string): Promise<boolean> {
  return stat(path).then(
    (found) => found.isDirectory(),
    () => false,
  );
}

/** Creates the folder if it is missing. @throws PoolError `data_io` when it cannot be used */
export async function makeSeries(folder: string): Promise<void> {
  try {
    await mkdir(folder, { recursive: true, mode: 0o700 });
    await access(folder, constants.R_OK | constants.W_OK);
  } catch (cause) {
    const { code = '', message } = cause as NodeJS.ErrnoException;
    const why = code === 'EEXIST' ? 'it is a file, not a folder' : message;
    throw new PoolError('data_io', `Cannot write backups to ${folder}: ${why}`, { errno: code }, cause);
  }
}

/** The path of a new backup in a folder. @param time milliseconds since 1970 */
export function nextInSeries(folder: string, time: number): string {
  const text = new Date(time).toISOString().slice(0, 19).replaceAll(':', '-');
  return join(folder, `ippool-${text}Z.backup.gz`);
}

/** The backups in a folder, oldest first. A folder that does not exist has none. */
export async function seriesIn(folder: string): Promise<SeriesEntry[]> {
  const names = await readdir(folder).catch((error: unknown) => {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  });
  return names.sort().flatMap((name) => {
    const [, hour, minute, second] = NAME.exec(name) ?? [];
    const time = Date.parse(`${hour}:${minute}:${second}Z`);
    return Number.isNaN(time) ? [] : [{ path: join(folder, name), time }];
  });
}

/**
 * Deletes the oldest backups, so that `keep` remain. Call it only after the new backup has been verified. `newest` is always kept, even if
 * the clock was set back and its name does not sort last.
 *
 * @returns the number of backups that were deleted
 */
export async function prune(folder: string, newest: string, keep: number, now: number): Promise<number> {
  const others = (await seriesIn(folder)).filter(({ path }) => path !== newest);
  const old = others.slice(0, Math.max(0, others.length - keep + 1));
  for (const { path } of old) await rm(path);
  for (const name of await readdir(folder)) {
    // Delete temporary files that a killed process has left. A file less than a day old may still be in use.
    const path = join(folder, name);
    if (NAME.test(name.replace(/\.tmp$/, '')) && name.endsWith('.tmp') && now - (await stat(path)).mtimeMs > DAY_MS) {
      await rm(path);
    }
  }
  return old.length;
}

/** Where config/ippool-backup.service keeps its series. */
export const BACKUP_FOLDER = '/var/lib/ippool-backups';
