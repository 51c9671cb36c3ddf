import { existsSync, lstatSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { type SiteFacts, siteFactsOf } from '../../../../compose/backup-facts.ts';
import { emptyReducers } from '../../../../compose/offline.ts';
import { loadBackup, type LoadedBackup } from '../../../../migration/restore.ts';
import { BACKUP_FOLDER, isFolder, seriesIn } from '../../../backup/series.ts';
import { flagError } from '../../../parse/input.ts';
import { setupRefusal } from '../../steps.ts';

export interface Backup extends LoadedBackup, SiteFacts {
  /** The folder in which to look for the copies of the CA and the admin token. */
  readonly folder: string;
}

/**
 * Reads the whole backup.
 *
 * @param named the path of a backup, or of a folder whose newest backup is used
 * @throws PoolError
 */
export async function openBackup(named: string): Promise<Backup> {
  if (named === '' || !existsSync(named))
    throw flagError('restore', `${JSON.stringify(named)} does not exist: name the folder with your copies`);
  const path = resolve(named);
  const [folder, file] = (await isFolder(path)) ? [path, await newestIn(path)] : [dirname(path), path];
  const loaded = await loadBackup(file, emptyReducers());
  return { ...loaded, ...siteFactsOf(loaded.reducers, Date.now()), folder };
}

async function newestIn(folder: string): Promise<string> {
  const subfolder = join(folder, basename(BACKUP_FOLDER));
  const series = [...(await seriesIn(folder)), ...((await isFolder(subfolder)) ? await seriesIn(subfolder) : [])];
  const newest = series.sort((a, b) => a.time - b.time).at(-1);
  if (newest) return newest.path;
  if (!existsSync(subfolder) && lstatSync(subfolder, { throwIfNoEntry: false }))
    throw setupRefusal(`${subfolder} is only a symbolic link. Copy the files in ${BACKUP_FOLDER}/ to ${folder}`);
  throw setupRefusal(
    `${folder} contains no backup. Copy the files in ${BACKUP_FOLDER}/ there. If your backup has another name, pass its path instead of the folder`,
  );
}
