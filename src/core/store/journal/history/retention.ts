import { open, rename, unlink } from 'node:fs/promises';
import { join } from 'node:path';
import { Mutex } from 'async-mutex';
import { PoolError } from '../../../../base/errors.ts';
import type { DomainEvent } from '../../reducers.ts';
import { indexName, isOutOfDescriptors, listFolder, type Numbered, segmentName, syncDataFolder } from '../folder.ts';
import { recordsBackwards } from './file.ts';
import { indexOf, makeIndex, readIndex, type SegmentIndex, writeIndex } from './index-file.ts';
import { type ThinOptions, thinSegment } from './thin.ts';

export interface RetentionOptions extends ThinOptions {
  readonly log: (level: 'info' | 'warn' | 'error', facts: Record<string, unknown>, message: string) => void;
  /** Milliseconds since 1970. */
  readonly now: () => number;
  /** Returns how long the history is kept, in milliseconds; forever if absent. The journals of the two newest generations are always kept. */
  readonly auditRetentionMs?: () => number;
}

/** Bytes per read when looking for the last record of a file. */
const CHUNK = 1 << 16;

/**
 * Renames the journals before the two newest snapshots to history segments, indexes them, and deletes the segments that have expired:
 *
 *     snapshot-0120  journal-0120 | snapshot-4711  journal-4711 | snapshot-9000  journal-9000
 *     deleted        history-0120 | ----- kept: previous ------ | ----- kept: newest --------
 *
 * If a crash leaves a segment without an index, the next start builds it. Neither a start nor a commit needs the history, so a failed step
 * is retried at the next compaction. Thinning, which drops repeated reports of hosts from a new segment, is tried only once. Some errors,
 * such as a failed sync, are fatal; see {@link isFatal}.
 */
export class HistoryRetention {
  readonly #options: RetentionOptions;
  readonly #abort = new AbortController();
  readonly #mutex = new Mutex();

  constructor(options: RetentionOptions) {
    this.#options = options;
  }

  /**
   * Turns generations that are no longer needed into history.
   *
   * @param index the index of the journal that was just finished; if undefined, it is built when that journal becomes history
   * @throws PoolError `data_io`
   */
  archive(index: SegmentIndex | undefined): Promise<void> {
    return this.#next(async () => {
      const archived = await archiveOldGenerations(this.#options.dir);
      await this.#index();
      if (index) await writeIndex(this.#options.dir, index); // done late, because the deletions above may free space
      for (const segment of archived) await this.#thin(segment);
    });
  }

  /** Makes missing indexes and deletes old segments. @throws PoolError `data_io` */
  tidy(): Promise<void> {
    return this.#next(() => this.#index());
  }

  /** Aborts the building of an index. The next start builds it again. */
  async abort(): Promise<void> {
    this.#abort.abort();
    await this.#mutex.waitForUnlock();
  }

  /** Runs one piece of work after the other. */
  #next(work: () => Promise<void>): Promise<void> {
    return this.#mutex.runExclusive(work).catch((error: unknown) => {
      if (isFatal(error)) throw error;
      if (!this.#abort.signal.aborted) this.#options.log('warn', { err: error }, 'cannot maintain the history files');
    });
  }

  async #index(): Promise<void> {
    const { dir, log, now, auditRetentionMs = () => Infinity } = this.#options;
    const { journals, segments, indexes } = await listFolder(dir);

    // Delete the indexes that belong to no file. The current journal is not indexed yet, so an index with its number is also stale: it
    // comes from another folder, or from before a restore.
    const known = new Set([...journals.slice(0, -1), ...segments].map(({ seq }) => seq));
    for (const { path } of indexes.filter(({ seq }) => !known.has(seq))) await unlink(path);

    const oldest = Math.min(now(), await newestTime(dir)) - auditRetentionMs();
    for (const segment of segments) {
      try {
        let index = await readIndex(dir, segment);
        if (!index) {
          this.#abort.signal.throwIfAborted();
          index = await makeIndex(dir, segment, this.#abort.signal);
          log('info', { file: segment.name, to: index.last_seq }, 'history indexed');
        }

        if (index.to >= oldest) {
          if (!index.names) await this.#renew(segment, index);
          continue;
        }

        await unlink(segment.path);
        await unlink(join(dir, indexName(segment.seq)));
        log('info', { file: segment.name }, 'deleted history older than the retention period');
      } catch (error) {
        if (isFatal(error) || this.#abort.signal.aborted) throw error;
        log('warn', { err: error, file: segment.name }, 'cannot index this history file: searches will read all of it');
      }
    }
  }

  /** A segment is thinned only once, when it becomes history. If that fails, it stays whole. */
  async #thin(segment: Numbered): Promise<void> {
    const { dir, log } = this.#options;
    const file = segment.name;
    try {
      const index = await readIndex(dir, segment);
      const records = index ? await thinSegment(this.#options, segment, index, this.#abort.signal) : 0;
      if (records > 0) log('info', { file, records }, 'dropped repeated reports of hosts from the history');
    } catch (error) {
      if (isFatal(error) || this.#abort.signal.aborted) throw error;
      log('warn', { err: error, file }, 'cannot drop the repeated reports of hosts from this history file');
    }
  }

  /** Replaces the index of an earlier release. The old index stays if the segment has since lost its end, as the evidence of that loss. */
  async #renew(segment: Numbered, old: SegmentIndex): Promise<void> {
    const index = await indexOf(segment, this.#abort.signal);
    if (index.last_seq !== old.last_seq) {
      throw new Error(`it ends with record ${index.last_seq} instead of ${old.last_seq}`);
    }
    await writeIndex(this.#options.dir, index);
    this.#options.log('info', { file: segment.name, to: index.last_seq }, 'history indexed');
  }
}

/**
 * Turns the journals before the two newest generations into history segments, and deletes their snapshots. The renames are made
 * durable first, because a journal without its snapshot would count as damage. Returns the new segments.
 */
async function archiveOldGenerations(dir: string): Promise<Numbered[]> {
  const { journals, snapshots } = await listFolder(dir);
  const oldest = snapshots.at(-2)?.seq ?? 0;
  const old = journals.filter(({ seq }) => seq < oldest);
  for (const { path, seq } of old) await rename(path, join(dir, segmentName(seq)));
  if (old.length > 0) await syncDataFolder(dir);
  const states = snapshots.filter(({ seq }) => seq < oldest);
  for (const { path } of states) await unlink(path);
  if (states.length > 0) await syncDataFolder(dir);
  return old.map(({ seq }) => ({ seq, name: segmentName(seq), path: join(dir, segmentName(seq)) }));
}

/**
 * Returns the time of the newest readable event, in milliseconds since 1970. If the clock is later than that, the retention period counts
 * back from this time, so that a wrong clock at boot cannot delete everything. Without any event, nothing expires.
 */
async function newestTime(dir: string): Promise<number> {
  const { journals, segments } = await listFolder(dir);
  for (const file of [...segments, ...journals].reverse()) {
    const at = await timeOfLast(file);
    if (at !== undefined) return at;
  }
  return Number.NEGATIVE_INFINITY;
}

/** Time of the last readable event in a file. */
async function timeOfLast({ path }: Numbered): Promise<number | undefined> {
  await using handle = await open(path, 'r');
  const { size } = await handle.stat();
  for await (const { event } of recordsBackwards(handle, { end: size, from: 0, needles: undefined, chunk: CHUNK })) {
    const { at }: DomainEvent = event;
    if (at !== undefined) return at;
  }
  return undefined;
}

/** Whether an error must end the process, as a failed sync does. Other failures only leave files behind, which is safe. */
function isFatal(error: unknown): boolean {
  return error instanceof PoolError && !isOutOfDescriptors(error.cause);
}
