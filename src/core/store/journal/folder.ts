import { constants, type PathLike } from 'node:fs';
import { mkdir, open, readdir, rename, unlink } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { PoolError } from '../../../base/errors.ts';
import { shellWord } from '../../../base/shell-quote.ts';
import { followLink, foreignFileAdvice, syncFolder } from '../../../base/process/folder.ts';

/*
 *   ippool-data/
 *     LOCK                     flock of the process that uses this folder; after a clean stop, also the last record (last-stop.ts)
 *     snapshot-4711.json       the state after record 4711
 *     journal-4711.jsonl       the records from 4712 on
 *     snapshot-120.json        the generation before, kept until the next compaction
 *     journal-120.jsonl        records 121 to 4711
 *     history-0.jsonl          records 1 to 120: an older journal under another name, for the history; see history/thin.ts
 *     history-0.index.json     its index; made while the journal is written, or from the file when it is missing
 *     *.tmp                    unfinished; deleted at start
 *     *.torn-<time>            the torn tail of a journal, kept for inspection
 *     repair.json              the plan of a repair that has not finished; see repair.ts
 */

export interface Numbered {
  readonly name: string;
  readonly path: string;
  readonly seq: number;
}

/** The files of a data folder; all lists in ascending order of seq. */
export interface FolderContents {
  readonly journals: readonly Numbered[];
  readonly snapshots: readonly Numbered[];
  readonly segments: readonly Numbered[];
  readonly indexes: readonly Numbered[];
  readonly unfinished: readonly string[];
  /** Whether a repair was interrupted while it exchanged the files. */
  readonly isRepairing: boolean;
}

export const REPAIR_PLAN = 'repair.json';
export const journalName = (base: number) => `journal-${base}.jsonl`;
export const segmentName = (base: number) => `history-${base}.jsonl`;
export const indexName = (base: number) => `history-${base}.index.json`;
export const snapshotName = (seq: number) => `snapshot-${seq}.json`;

/** Lists a data folder; empty lists when it does not exist. @throws PoolError `data_io` when it cannot be read */
export async function listFolder(dir: string): Promise<FolderContents> {
  let names: string[];
  try {
    names = await readdir(dir);
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'ENOENT') throw ioError(`read folder ${dir}`, cause);
    names = [];
  }
  const numbered = (pattern: RegExp): Numbered[] =>
    names
      .flatMap((name) => {
        const seq = pattern.exec(name)?.[1];
        return seq === undefined ? [] : [{ name, path: join(dir, name), seq: Number(seq) }];
      })
      .sort((a, b) => a.seq - b.seq);
  return {
    journals: numbered(/^journal-(\d{1,15})\.jsonl$/),
    snapshots: numbered(/^snapshot-(\d{1,15})\.json$/),
    segments: numbered(/^history-(\d{1,15})\.jsonl$/),
    indexes: numbered(/^history-(\d{1,15})\.index\.json$/),
    unfinished: names.filter((name) => name.endsWith('.tmp')),
    isRepairing: names.includes(REPAIR_PLAN),
  };
}

/** Whether a folder has files from which a state can be read or repaired. */
export function hasData({ journals, snapshots, isRepairing }: FolderContents): boolean {
  return journals.length + snapshots.length > 0 || isRepairing;
}

/** Creates a folder and its parents durably, accessible to the owner only. @throws PoolError `data_io` */
export async function makeFolder(dir: string): Promise<void> {
  try {
    const absolute = resolve(dir);
    const made = await mkdir(absolute, { recursive: true, mode: 0o700 });
    if (made === undefined) return;
    for (let path = absolute; path.length >= made.length; path = dirname(path)) await syncDataFolder(dirname(path));
  } catch (cause) {
    throw cause instanceof PoolError ? cause : ioError(`create folder ${dir}`, cause);
  }
}

/** Makes renames and new names in a folder durable. @throws PoolError `data_io` */
export async function syncDataFolder(dir: string): Promise<void> {
  try {
    await syncFolder(dir);
  } catch (cause) {
    throw ioError(`sync folder ${dir}`, cause);
  }
}

/** Renames a finished and synced file to its final name, durably. If the error thrown is not a PoolError, the rename did not happen. */
export async function publish(dir: string, temporary: PathLike, name: string): Promise<void> {
  await using folder = await open(dir, constants.O_RDONLY | constants.O_DIRECTORY);
  await rename(temporary, join(dir, name));
  await folder.sync().catch((cause: unknown) => {
    throw ioError(`sync folder ${dir}`, cause);
  });
}

/** Deletes the files of an interrupted compaction. */
export async function deleteUnfinished(dir: string, { unfinished }: Pick<FolderContents, 'unfinished'>): Promise<void> {
  for (const name of unfinished) await unlink(join(dir, name));
}

const OUT_OF_DESCRIPTORS: ReadonlySet<string> = new Set(['EMFILE', 'ENFILE']);

/** Whether an error means that no file descriptor was available. Such an operation has had no effect, and a sync never fails this way. */
export function isOutOfDescriptors(error: unknown): boolean {
  return OUT_OF_DESCRIPTORS.has((error as NodeJS.ErrnoException | undefined)?.code ?? '');
}

const NO_RIGHTS =
  'permission denied. Run ippool as the owner of the folder, change the owner of the folder and its files (chown -R), or select another folder';
const NO_FOLDER = 'a file exists at this path. Select another folder';
/** Advice for the errors that an operator can fix. Other errors keep the message of the operating system. */
const REMEDIES: Readonly<Record<string, string>> = {
  EACCES: NO_RIGHTS,
  EPERM: NO_RIGHTS,
  EROFS: 'the file system is mounted read-only. Mount it for writing, or select another folder',
  EEXIST: NO_FOLDER,
  ENOTDIR: NO_FOLDER,
};

/** Converts an operating system error in a data folder to a `data_io` error with a one-line message. */
export function ioError(what: string, cause: unknown): PoolError {
  const { code = '', message } = cause as NodeJS.ErrnoException;
  const remedy = REMEDIES[code];
  const why = foreignFileAdvice(cause) ?? (remedy === undefined ? message : `${remedy} (${code})`);
  return new PoolError('data_io', `Cannot ${what}: ${why}`, { errno: code }, cause);
}

/** The error for a folder that should contain a journal but does not. @param advice a further sentence */
export function noDataError(dir: string, advice?: string): PoolError {
  const text = `${followLink(dir)} contains no ippool data: mount its volume, or correct the path`;
  return new PoolError('data_mismatch', advice === undefined ? text : `${text}. ${advice}`, { dir });
}

/** The error for a folder with an interrupted repair, where some files are from before the repair and some from after it. */
export function interruptedRepairError(dir: string): PoolError {
  const text = `A repair of ${dir} was interrupted. Nothing was changed. Finish it with: ippool journal repair ${shellWord(dir)}`;
  return new PoolError('data_corrupt', text, { file: REPAIR_PLAN, offset: 0, rule: 'generation' });
}
