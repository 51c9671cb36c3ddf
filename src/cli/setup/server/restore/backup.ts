import { existsSync, lstatSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { type SiteFacts, siteFactsOf } from '../../../../server/wiring/backup-facts.ts';
import { emptyReducers } from '../../../../server/wiring/offline.ts';
import { loadBackup, type LoadedBackup } from '../../../../server/migration/restore.ts';
import { plural } from '../../../../base/plural.ts';
import { BACKUP_FOLDER, isFolder, seriesIn } from '../../../backup/series.ts';
import { shortAge } from '../../../output/age.ts';
import { flagError } from '../../../parse/input.ts';
import { setupRefusal } from '../../steps.ts';

export interface Backup extends LoadedBackup, SiteFacts {
  /** The folder in which to look for the copies of the CA and the admin token. */
  readonly folder: string;
  /** Whether the user has named this file instead of its folder. */
  readonly isNamed: boolean;
  /** The time up to which the file has the changes, in milliseconds since 1970. */
  readonly asOf: number;
}

/**
 * Reads the whole backup.
 *
 * @param named the path of a backup, or of a folder whose newest backup is used
 * @throws PoolError
 */
export async function openBackup(named: string): Promise<Backup> {
  if (named === '' || !existsSync(named)) {
    throw flagError('restore', `${JSON.stringify(named)} does not exist: name the folder with your copies`);
  }
  const path = resolve(named);
  if (await isFolder(path)) return readRecoveryFile(await newestIn(path), path);
  return { ...(await readRecoveryFile(path, dirname(path))), isNamed: true };
}

/** @param folder see {@link Backup.folder} @throws PoolError */
export async function readRecoveryFile(file: string, folder: string): Promise<Backup> {
  const loaded = await loadBackup(file, emptyReducers());
  const asOf = Date.parse(loaded.head.created);
  return { ...loaded, ...siteFactsOf(loaded.reducers, Date.now()), folder, isNamed: false, asOf };
}

/** Returns a backup whose facts include events that were applied to its state. */
export function withLaterEvents(backup: Backup, later: NonNullable<LoadedBackup['later']>): Backup {
  return later.length === 0 ? backup : { ...backup, ...siteFactsOf(backup.reducers, Date.now()), later };
}

export function describeContent({ summary, asOf }: Backup): string {
  return `${plural(summary.allocations, 'allocation')} as of ${timeWithAge(asOf)}`;
}

/** Returns a text such as `2026-01-31T03:00:00Z (9h ago)`. @param time milliseconds since 1970 */
export function timeWithAge(time: number): string {
  return `${new Date(time).toISOString().replace(/\.\d+Z$/, 'Z')} (${shortAge(Math.max(0, Date.now() - time))} ago)`;
}

async function newestIn(folder: string): Promise<string> {
  const subfolder = join(folder, basename(BACKUP_FOLDER));
  const series = [...(await seriesIn(folder)), ...((await isFolder(subfolder)) ? await seriesIn(subfolder) : [])];
  const newest = series.sort((a, b) => a.time - b.time).at(-1);
  if (newest) return newest.path;
  if (!existsSync(subfolder) && lstatSync(subfolder, { throwIfNoEntry: false })) {
    throw setupRefusal(`${subfolder} is only a symbolic link. Copy the files in ${BACKUP_FOLDER}/ to ${folder}`);
  }
  throw setupRefusal(
    `${folder} contains no backup. Copy the files in ${BACKUP_FOLDER}/ there. If your backup has another name, pass its path instead of the folder`,
  );
}
