import { copyFile, link, mkdir, rename, unlink } from 'node:fs/promises';
import { join } from 'node:path';
import { PoolError } from '../../../base/errors.ts';
import type { Reducers } from '../reducers.ts';
import { Replay } from '../replay.ts';
import { replayFolder } from './corrections.ts';
import { noDataError, segmentName, syncDataFolder } from './folder.ts';
import { JournalLog } from './log.ts';
import type { Recovered, Tail } from './recover.ts';
import { writeSnapshot } from './snapshot.ts';
import { truncateTornTail } from './torn.ts';

/** A summary of the entries in a data folder that have timestamps after a given time. */
export interface Later {
  /** The number of such entries of each kind; see {@link OfflineReducer.kindOf}. */
  readonly counts: ReadonlyMap<string, number>;
  /** Whether any timestamp is later, including those that `counts` omits: releasing an address may leave only a timestamp. */
  readonly isAny: boolean;
}

/**
 * Counts the entries with timestamps after `time`, and changes nothing.
 *
 * @param time milliseconds since 1970
 * @throws PoolError as {@link replayFolder}
 */
export async function findLater(dir: string, registry: Reducers, time: number): Promise<Later> {
  return (await read(dir, registry, time)).later;
}

/**
 * Writes a new generation in which every timestamp after `time` is reset:
 *
 *     snapshot-120  journal-120 .... 4711 | snapshot-4711  journal-4711
 *     moved to before-set-time-…          | the same state, with other times
 *
 * The older journals stay readable for the history, with the times that they were written with.
 *
 * @param time milliseconds since 1970
 * @returns the counts, and in `backup` a complete data folder with the old files; `backup` is undefined if nothing had to change
 * @throws PoolError as {@link replayFolder}
 */
export async function setFolderTime(
  dir: string,
  registry: Reducers,
  time: number,
): Promise<Later & { readonly backup: string | undefined }> {
  const { later, last, contents, next, corrections } = await read(dir, registry, time);
  if (!later.isAny) return { ...later, backup: undefined };

  const text = new Date(time).toISOString();
  if (last.length > last.end) await truncateTornTail(last, text);
  if (corrections.length > 0) {
    // Store the corrections first, as a server does at startup, so that the history leads to the new snapshot.
    const log = await JournalLog.resume(last);
    await log.append([{ events: corrections }]).finally(() => log.close());
    return setFolderTime(dir, registry, time);
  }

  const backup = join(dir, `before-set-time-${text.replaceAll(':', '-')}`);
  await keep(contents, last, backup);

  // If the last journal has no records, keep using it. A new journal would get the same name, because a journal is named after the record
  // that precedes it.
  const continues = last.seq === last.base;
  const head = { seq: last.seq, chain: continues ? last.prev : last.crc };
  if (!continues) await (await JournalLog.create(dir, head.seq, head.chain, text)).close();
  await writeSnapshot(dir, head, next.snapshot(), text);

  for (const { path, seq } of contents.snapshots) if (seq < last.seq) await unlink(path);
  for (const { path, seq } of contents.journals) if (seq < last.seq) await rename(path, join(dir, segmentName(seq)));
  await syncDataFolder(dir);
  return { ...later, backup };
}

async function read(dir: string, registry: Reducers, time: number) {
  const reducers = registry.empty();
  const replay = new Replay(reducers);
  const { last, contents } = await replayFolder(dir, replay);
  if (!last) throw noDataError(dir);
  const corrections = replay.correct();
  const next = registry.empty();
  const counts = new Map<string, number>();
  let isAny = false;
  for (const event of reducers.snapshot().events) {
    const changed = reducers.notAfter(event, time);
    const violation = next.admit(changed);
    if (violation !== undefined) throw new PoolError('internal', `Cannot set this time in ${dir}: ${violation}`);
    if (changed === event) continue;
    isAny = true;
    const kind = reducers.kindOf(event);
    if (kind !== undefined) counts.set(kind, (counts.get(kind) ?? 0) + 1);
  }
  return { later: { counts, isAny }, last, contents, next, corrections };
}

/** Saves both generations in the backup folder. Hard links take no space, but a journal that stays in use must be copied. */
async function keep({ snapshots, journals }: Recovered['contents'], last: Tail, backup: string): Promise<void> {
  await mkdir(backup, { mode: 0o700 });
  for (const { path, name } of [...snapshots, ...journals]) {
    const copy = join(backup, name);
    if (path === last.path && last.seq === last.base) await copyFile(path, copy);
    else await link(path, copy).catch(() => copyFile(path, copy)); // some file systems have no links
  }
  await syncDataFolder(backup);
}
