import { setTimeout as delay } from 'node:timers/promises';
import { PoolError } from '../../../base/errors.ts';
import type { DomainEvent, Reducers, ReducersSnapshot } from '../reducers.ts';
import { deleteUnfinished, isOutOfDescriptors, listFolder } from './folder.ts';
import type { SegmentIndex } from './history/index-file.ts';
import { HistoryRetention, type RetentionOptions } from './history/retention.ts';
import { isFull, JournalLog } from './log.ts';
import type { Recovered, Tail } from './recover.ts';
import { writeSnapshot } from './snapshot.ts';

export interface CompactionOptions extends RetentionOptions {
  /** The event families with their states; a snapshot of them is taken between two batches. */
  readonly reducers: Reducers;
  /** Compaction is due when the journals after the newest snapshot exceed this many bytes, and also the limit of `compactRatio`. */
  readonly compactBytes: number;
  /** Compaction is due only if those journals are also more than this many times as large as the snapshot. */
  readonly compactRatio: number;
}

const RETRY_MS = 60_000;
/** The pause between two slices of writing a snapshot, in milliseconds, which leaves most of the CPU and the disk to requests. */
const PAUSE_MS = 1;

/**
 * Keeps the journal short. Between two batches it switches to a new journal, then writes the state of that moment to a
 * snapshot, slice by slice, while commits continue:
 *
 *     journal-120 ......4711 | snapshot-4711 (being written)
 *                            | journal-4711 ....... commits continue here
 *
 * A crash in between leaves two chained journals after the older snapshot, which lead to the same state.
 */
export class Compaction {
  readonly #options: CompactionOptions;
  /** Called after an error that leaves the contents of the disk unknown. */
  readonly #fatal: (error: unknown) => void;
  /** Bytes of the journals after the newest snapshot, without the current one. */
  #olderBytes: number;
  #snapshotBytes: number;
  #running: Promise<void> | undefined;
  #postponed = false;
  readonly #retention: HistoryRetention;
  readonly #abort = new AbortController();

  constructor(
    options: CompactionOptions,
    { journalBytes, snapshotBytes, last }: Recovered,
    fatal: (error: unknown) => void,
  ) {
    this.#options = options;
    this.#olderBytes = journalBytes - (last?.end ?? 0);
    this.#snapshotBytes = snapshotBytes;
    this.#fatal = fatal;
    this.#retention = new HistoryRetention(options);
  }

  /** Indexes and prunes the history, in the background. */
  tidy(): void {
    this.#retention.tidy().catch(this.#fatal);
  }

  isDue({ bytes }: JournalLog): boolean {
    const { compactBytes, compactRatio } = this.#options;
    const total = this.#olderBytes + bytes;
    if (total <= compactBytes || total <= this.#snapshotBytes * compactRatio) return false;
    return this.#running === undefined && !this.#postponed;
  }

  /** Starts a compaction, and returns the journal to continue with. Nothing may be committed until it resolves. @throws on a disk error */
  async rotate(before: JournalLog): Promise<JournalLog> {
    const { dir, reducers, now } = this.#options;
    const created = new Date(now()).toISOString();
    const head = { seq: before.seq, chain: before.crc };
    let after: JournalLog;
    try {
      after = await JournalLog.create(dir, head.seq, head.chain, created);
    } catch (error) {
      await this.#postpone(error);
      return before;
    }
    this.#olderBytes += before.bytes;
    await before.close();
    const index = before.index();
    this.#running = this.#write(head, reducers.snapshot(), created, index)
      .catch((error: unknown) => this.#postpone(error))
      .catch(this.#fatal)
      .finally(() => {
        this.#running = undefined;
      });
    return after;
  }

  /**
   * Upgrades a folder by starting a new journal in the current format. The older release then refuses the folder instead of misreading
   * events that it does not know. Nothing is ever appended to a journal of an older format.
   *
   * @throws PoolError `storage_full` when there is no room for the new journal
   */
  async renew(before: JournalLog, tail: Tail): Promise<JournalLog> {
    if (before.seq === tail.base) return this.renewWithoutSnapshot(before, tail);
    const after = await this.rotate(before);
    if (after !== before) return after;
    await before.close();
    throw noRoomError(this.#options.dir);
  }

  /** Like {@link renew}, but writes no snapshot, so the next start reads the older journal again. */
  async renewWithoutSnapshot(before: JournalLog, { base, prev }: Tail): Promise<JournalLog> {
    const { dir, now } = this.#options;
    // A journal is named after the record that precedes it, so if the old journal has no records, the new file replaces it.
    const isReplaced = before.seq === base;
    if (!isReplaced) this.#olderBytes += before.bytes;
    try {
      return await JournalLog.create(dir, before.seq, isReplaced ? prev : before.crc, new Date(now()).toISOString());
    } catch (error) {
      throw isFull(error) ? noRoomError(dir) : error;
    } finally {
      await before.close();
    }
  }

  /** Aborts a running compaction: the journal is complete without it, and the next start deletes its files. */
  async abort(): Promise<void> {
    this.#abort.abort();
    await this.#retention.abort();
    await this.#running;
  }

  async #write(
    head: { seq: number; chain: number },
    { families, events }: ReducersSnapshot,
    created: string,
    index: SegmentIndex | undefined,
  ): Promise<void> {
    const { dir, log, now } = this.#options;
    const pace = { now, turn: () => delay(PAUSE_MS) };
    const snapshot = { families, events: until(this.#abort.signal, events) };
    const bytes = await writeSnapshot(dir, head, snapshot, created, pace);
    this.#snapshotBytes = bytes;
    this.#olderBytes = 0;
    log('info', { seq: head.seq, bytes }, 'journal compacted');
    await this.#retention.archive(index);
  }

  /**
   * Handles a failed compaction. It is retried later if disk space or file descriptors ran out, or if someone has removed its files. Other
   * errors are rethrown and end the process. A removal must not end it, because its memory may then hold the only copy of the state.
   */
  async #postpone(error: unknown): Promise<void> {
    if (this.#abort.signal.aborted) return;
    const { code: errno } = error as NodeJS.ErrnoException;
    const isRemoved = errno === 'ENOENT';
    if (!isRemoved && !isFull(error) && !isOutOfDescriptors(error)) throw error;
    const { dir, log } = this.#options;
    this.#postponed = true;
    setTimeout(() => (this.#postponed = false), RETRY_MS).unref();
    if (isRemoved) {
      log('warn', { errno }, 'cannot compact the journal: files were removed from the data folder');
      return;
    }
    log('warn', { errno }, 'no space to compact the journal: it continues to grow');
    try {
      await deleteUnfinished(dir, await listFolder(dir));
    } catch (left) {
      if (!(left instanceof PoolError && isOutOfDescriptors(left.cause))) throw left; // the next start deletes the rest
    }
  }
}

function noRoomError(dir: string): PoolError {
  return new PoolError('storage_full', `Not enough disk space to open ${dir}: free up space and start again`, { dir });
}

function* until(signal: AbortSignal, events: Iterable<DomainEvent>): Generator<DomainEvent> {
  for (const event of events) {
    signal.throwIfAborted();
    yield event;
  }
}
