import { mkdir, readFile, rename, rm, rmdir, stat, unlink } from 'node:fs/promises';
import { join } from 'node:path';
import { PoolError } from '../../../base/errors.ts';
import type { ReducersSnapshot } from '../reducers.ts';
import type { Past } from '../history.ts';
import {
  deleteUnfinished,
  type FolderContents,
  listFolder,
  makeFolder,
  REPAIR_PLAN,
  segmentName,
  syncDataFolder,
} from './folder.ts';
import { lockDataFolder, signLock } from './lock.ts';
import { JournalLog } from './log.ts';
import { writeSnapshot } from './snapshot.ts';

/** In a folder created without history, the initial state counts as record 1, and the history starts after it. */
const FIRST = { seq: 1, chain: 0 } as const;
/** The maximum size of a journal's header, in bytes. A larger file must contain records. */
const MAX_HEADER = 1024;
/** The subfolder in which the history is written, so that nothing takes a part of it for a journal. */
const DRAFT = 'unfinished-history';

export interface CreateOptions {
  /** The history to write. If undefined, the folder starts without history. */
  readonly past?: Past;
  /** The name of a subfolder to move existing data files into. Without it, a folder that has data is refused. */
  readonly keepIn?: string | undefined;
  /** The advice for the error message if the folder already has data. */
  readonly remedy?: string;
}

/**
 * Creates a data folder that starts with a state.
 *
 * @param created the creation time, in RFC 3339 format
 * @throws PoolError `data_mismatch` when the folder has data already
 */
export async function createDataFolder(
  dir: string,
  snapshot: ReducersSnapshot,
  created: string,
  { past, keepIn, remedy = 'Select a new folder' }: CreateOptions = {},
): Promise<void> {
  await makeFolder(dir);
  await using lock = await lockDataFolder(dir);
  if (keepIn !== undefined) await moveAll(dir, await listFolder(dir), keepIn);
  const contents = await listFolder(dir);
  const { journals, snapshots, segments, isRepairing } = contents;
  if (await isLeftover(contents)) {
    for (const { path } of [...segments, ...journals]) await unlink(path);
  } else if (journals.length + snapshots.length + segments.length > 0 || isRepairing) {
    throw new PoolError('data_mismatch', `${dir} already contains data: nothing was changed. ${remedy}`, {
      dir,
    });
  }
  await deleteUnfinished(dir, contents);
  await rm(join(dir, DRAFT), { recursive: true, force: true });

  // The journal comes first, because a server refuses a journal without its snapshot, but would take an empty folder for a new one.
  const seq = past?.last ?? FIRST.seq;
  await (await JournalLog.create(dir, seq, FIRST.chain, created)).close();
  const head = { seq, chain: past && past.count > 0 ? await writePast(dir, past, created) : FIRST.chain };
  await writeSnapshot(dir, head, snapshot, created);
  await syncDataFolder(dir);
  await signLock(lock, process.pid);
}

/** Writes the history of the folder, and chains the empty journal to it. Returns the crc of its last record. */
async function writePast(dir: string, { last, count, read }: Past, created: string): Promise<number> {
  const draft = join(dir, DRAFT);
  await mkdir(draft, { mode: 0o700 });

  const base = last - count;
  const log = await JournalLog.create(draft, base, FIRST.chain, created);
  try {
    await read((commits) => log.append(commits));
  } finally {
    await log.close();
  }
  if (log.seq !== last) {
    throw new PoolError('internal', `The history has ${log.seq - base} records instead of ${count}`);
  }

  await rename(log.path, join(dir, segmentName(base)));
  await rmdir(draft);
  await (await JournalLog.create(dir, last, log.crc, created)).close();
  return log.crc;
}

/** Moves the data files of a folder into a new subfolder. @throws PoolError `data_locked` while a server uses the folder */
export async function moveAside(dir: string, name: string): Promise<void> {
  await using lock = await lockDataFolder(dir);
  await moveAll(dir, await listFolder(dir), name);
}

async function moveAll(dir: string, contents: FolderContents, name: string): Promise<void> {
  const { journals, snapshots, segments, indexes, isRepairing } = contents;
  // Move the snapshots last, so that after an interruption a start refuses the remaining files instead of loading a wrong state.
  const files = [...segments, ...indexes, ...journals, ...snapshots].map((file) => file.name);
  if (isRepairing) files.push(REPAIR_PLAN);
  if (files.length === 0) return;
  await mkdir(join(dir, name), { mode: 0o700 });
  for (const file of files) await rename(join(dir, file), join(dir, name, file));
  await syncDataFolder(join(dir, name));
  await syncDataFolder(dir);
}

/** Whether a folder has only what an interrupted attempt leaves: an empty journal, perhaps its history, and no snapshot. */
async function isLeftover({ journals, snapshots, segments, isRepairing }: FolderContents): Promise<boolean> {
  const [rest, ...others] = journals;
  if (!rest || rest.seq === 0 || others.length + snapshots.length > 0 || segments.length > 1 || isRepairing) {
    return false;
  }
  if ((await stat(rest.path)).size > MAX_HEADER) return false;

  const [, ...records] = (await readFile(rest.path, 'utf8')).split('\n');
  return records.every((line) => line === '');
}
