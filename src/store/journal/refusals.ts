import { PoolError } from '../../errors.ts';
import { hasData, ioError, journalName, listFolder, noDataError } from './folder.ts';
import { isFull } from './log.ts';

// Why a journal does not open, or does not commit.

/** A commit that was not written. @param reason why the journal does not accept it */
export function unavailable(reason: string): PoolError {
  return new PoolError('store_unavailable', `Nothing was changed: the journal cannot be written to (${reason})`);
}

/** An event that no start could read again: the folder would be refused. */
export function unregisteredError(type: string): PoolError {
  return new PoolError('internal', `Nothing was changed: no event family is registered for the type ${type}`, { type });
}

/** A full disk may have room later and is worth another start, unlike one that fails. */
export function openError(dir: string, error: unknown): PoolError {
  if (error instanceof PoolError) return error; // also a failed sync, whatever its reason
  if (!isFull(error)) return ioError(`open the data folder ${dir}`, error);
  return new PoolError(
    'storage_full',
    `Not enough disk space to open ${dir}: free up space and start again`,
    { dir },
    error,
  );
}

/** @throws PoolError `data_mismatch` for a folder without journals and snapshots */
export async function refuseEmpty(dir: string): Promise<void> {
  if (!hasData(await listFolder(dir))) throw noDataError(dir);
}

/** A folder with a signed lock and nothing else: an empty pool would allocate addresses twice. */
export function lostJournalError(dir: string): PoolError {
  return new PoolError(
    'data_corrupt',
    `${dir} has lost its journal: ippool has used this folder before, ` +
      'but the files are missing. Restore them, or delete LOCK to start with an empty pool',
    { file: journalName(0), offset: 0, rule: 'generation' },
  );
}
