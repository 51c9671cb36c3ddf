import { createReadStream } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { shellWord } from '../../../base/shell-quote.ts';
import { PoolError } from '../../../base/errors.ts';
import type { DomainEvent, Reducers } from '../reducers.ts';
import { Replay } from '../replay.ts';
import type { StateOrigin } from '../history.ts';
import { formatPosition } from '../position.ts';
import { replayFolder } from './corrections.ts';
import { ioError, listFolder, noDataError } from './folder.ts';
import { JournalHistory } from './history/history.ts';
import { lockDataFolder, lockForReading } from './lock.ts';
import { refuseEmpty } from './refusals.ts';
import { type Repaired, repairFolder } from './repair.ts';
import { findLater, type Later, setFolderTime } from './set-time.ts';
import { type VerifiedFolder, verifyFolder } from './verify.ts';

// The operations that the CLI runs on a data folder while no server uses it. All except `journalFormatOf` and `readUnlocked` lock the folder
// first, although those that only read go on without a lock if the folder has no LOCK file. The `registry` parameters only list the
// event families that a folder may contain; their own state is not used.

type FolderOrigin = StateOrigin & { readonly corrections: readonly DomainEvent[] };

/** The number of bytes to read for a header, which has about 110. */
const HEADER_BYTES = 1000;

/** Names every rule that the files of a folder break. @throws PoolError `data_locked`, and the errors of {@link verifyFolder} */
export function verifyDataFolder(dir: string, registry: Reducers): Promise<VerifiedFolder> {
  return locked(dir, () => verifyFolder(dir, registry));
}

/**
 * Repairs a damaged folder so that a server can start on it; see {@link repairFolder}.
 *
 * @param now milliseconds since 1970, for the names of the files that are replaced
 * @throws PoolError `data_locked`, `data_corrupt`, `data_mismatch`
 */
export function repair(dir: string, registry: Reducers, acceptLoss: boolean, now: number): Promise<Repaired> {
  const time = new Date(now).toISOString();
  return locked(dir, () => repairFolder(dir, registry, acceptLoss, time), lockToChange, 'repair');
}

/** Counts the entries of a folder that have timestamps after `time`; see {@link findLater}. @throws PoolError as {@link repair} */
export function later(dir: string, registry: Reducers, time: number): Promise<Later> {
  return locked(dir, () => findLater(dir, registry, time), lockToChange);
}

/** Resets timestamps that were written while the clock was ahead; see {@link setFolderTime}. @throws PoolError as {@link repair} */
export function setTime(dir: string, registry: Reducers, time: number): ReturnType<typeof setFolderTime> {
  return locked(dir, () => setFolderTime(dir, registry, time), lockToChange);
}

/** Reads the state of a folder and changes nothing in it. @throws PoolError `data_locked`, `data_corrupt`, `data_mismatch` */
export function load(dir: string, registry: Reducers): Promise<Reducers> {
  return inspect(dir, registry, (reducers) => Promise.resolve(reducers));
}

/** Works on the state of a folder while the folder stays locked. @throws PoolError as {@link load} */
export function inspect<T>(
  dir: string,
  registry: Reducers,
  work: (reducers: Reducers, origin: FolderOrigin) => Promise<T>,
): Promise<T> {
  return locked(dir, async () => {
    const { reducers, origin } = await readUnlocked(dir, registry);
    return work(reducers, origin);
  });
}

/** Reads the state of a folder that a server may be using. @throws PoolError `data_corrupt`, `data_mismatch` */
export async function readUnlocked(
  dir: string,
  registry: Reducers,
): Promise<{ reducers: Reducers; origin: FolderOrigin }> {
  const replay = new Replay(registry.empty());
  const { last } = await replayFolder(dir, replay);
  if (!last) throw noDataError(dir);

  const corrections = replay.correct();
  const { base, end: bytes, seq, places } = last;
  const history = new JournalHistory(dir, () => ({ base, bytes, places: new Map([[base, places]]) }));
  return { reducers: replay.reducers, origin: { position: formatPosition(seq), history, corrections } };
}

/**
 * Returns the format version of a folder's newest journal, even if this release cannot read that format. It takes no lock, so a server may
 * be running.
 *
 * @throws PoolError `data_corrupt` when the journal does not begin with a header; `data_mismatch` when there is no journal
 */
export async function journalFormatOf(dir: string): Promise<number> {
  const journal = (await listFolder(dir)).journals.at(-1);
  if (!journal) throw noDataError(dir);
  const input = createReadStream(journal.path, { end: HEADER_BYTES }).setEncoding('utf8');
  const version = /^\{"v":(\d{1,9}),"journal"/.exec((await input.toArray()).join(''))?.[1];
  if (version !== undefined) return Number(version);
  throw new PoolError(
    'data_corrupt',
    `${journal.name} does not begin with a header: run ippool journal verify ${shellWord(dir)}`,
  );
}

async function lockToChange(dir: string): Promise<FileHandle> {
  await refuseEmpty(dir);
  return lockDataFolder(dir);
}

async function locked<T>(
  dir: string,
  work: () => Promise<T>,
  take: (dir: string) => Promise<FileHandle | undefined> = lockForReading,
  verb = 'read',
): Promise<T> {
  const lock = await take(dir);
  try {
    return await work();
  } catch (error) {
    throw error instanceof PoolError ? error : ioError(`${verb} ${dir}`, error);
  } finally {
    await lock?.close();
  }
}
