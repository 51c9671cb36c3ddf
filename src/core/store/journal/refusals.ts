import { PoolError } from '../../../base/errors.ts';
import { hasData, ioError, journalName, listFolder, noDataError } from './folder.ts';
import { isFull } from './log.ts';

// The errors with which a journal refuses to open or to commit.

/** The error for a commit that was not written. @param reason why the journal does not accept commits */
export function journalUnavailable(reason: string): PoolError {
  return new PoolError('store_unavailable', `Nothing was changed: the journal cannot be written to (${reason})`);
}

/** The error for an event of an unregistered type. Writing it would make every later start refuse the folder. */
export function unregisteredError(type: string): PoolError {
  return new PoolError('internal', `Nothing was changed: no event family is registered for the type ${type}`, { type });
}

/**
 * Converts an error from opening the folder. A full disk gets its own code, because a later start may succeed, unlike after an I/O error.
 */
export function openError(dir: string, error: unknown): PoolError {
  if (error instanceof PoolError) return error; // this includes every failed sync, even on a full disk
  if (!isFull(error)) return ioError(`open the data folder ${dir}`, error);
  return new PoolError(
    'storage_full',
    `Not enough disk space to open ${dir}: free up space and start again`,
    { dir },
    error,
  );
}

/** @throws PoolError `data_mismatch` for a folder without journals and snapshots */
export async function refuseEmpty(dir: string, advice?: string): Promise<void> {
  if (!hasData(await listFolder(dir))) throw noDataError(dir, advice);
}

/** The error for a used folder that has only its LOCK file left. Starting with an empty pool would allocate addresses twice. */
export function lostJournalError(dir: string): PoolError {
  return new PoolError(
    'data_corrupt',
    `${dir} has lost its journal: ippool has used this folder before, ` +
      'but the files are missing. Restore them, or delete LOCK to start with an empty pool',
    { file: journalName(0), offset: 0, rule: 'generation' },
  );
}
