import { Mutex } from 'async-mutex';
import { DAY_MS } from '../../../base/time-units.ts';
import { supports } from '../../../core/store/formats.ts';
import type { DomainEvent, ReducersSnapshot } from '../../../core/store/reducers.ts';
import { ArchiveIndexer } from './archive-indexer.ts';
import { packed } from './chunks.ts';
import type { Document, DocumentChange } from './engine.ts';
import type { Fence } from './fence.ts';
import { segmentFormatOf, segmentText } from './format.ts';
import {
  type ArchivedUnit,
  type ArchiveHead,
  archiveHeadOf,
  type LogSnapshotHead,
  snapshotHeadOf,
  snapshotsIn,
} from './load.ts';
import { ARCHIVE, FILTER, INDEX, numberAfterPrefix, numbered, RECORD, SEGMENT, SNAPSHOT, STATE } from './names.ts';
import type { LogStoreOptions } from './options.ts';
import type { Replica } from './replica.ts';
import type { LogSegment } from './tail.ts';

/** Bytes of records after which a segment ends. */
export const SEGMENT_BYTES = 2 * 1024 * 1024;
/** A snapshot is due after this many bytes of log, or after as many bytes as the last snapshot has, whichever is more. */
export const SNAPSHOT_BYTES = 16 * 1024 * 1024;
/** How long the other nodes leave the archiving of a segment to the node that ended it, in milliseconds. It is also the retry delay. */
const DELAY_MS = 5000;
/** The maximum age of a segment that has records, however small it is. History can be deleted only after its segment has ended. */
const SEGMENT_MS = DAY_MS;
const DELETED_EARLY =
  "deleted the oldest history before the end of its retention, so that etcd has room for new VMs; to keep more, raise etcd's quota";

export interface CompactorOptions extends LogStoreOptions {
  readonly fence: Fence;
  readonly replica: Replica;
  /** The state of all families at the moment of the call. */
  readonly snapshot: () => ReducersSnapshot;
  /** Whether another node computed the same digest at the end of a segment. Always true if there is no other node. */
  readonly isConfirmed: (segment: number) => boolean;
  /** The newest format that all nodes know. */
  readonly commonFormat: () => number;
  /** Returns the time on the slowest clock of any node, in milliseconds since 1970. */
  readonly slowest: () => number;
}

/**
 * Keeps the log short: ends segments, archives what took effect in them, and writes snapshots. Any node can do each step,
 * and a repeated step changes nothing.
 *
 *     records of a segment ──► confirmed by another node ──► archive instead of the records ──► deleted after the retention
 *     state at its end ──────► snapshot; the last two stay
 */
export class Compactor {
  readonly #options: CompactorOptions;
  #ending = 0;
  #due: NodeJS.Timeout | undefined;
  /** When the open segment began, or when this node started if that was later. */
  #since = 0;
  readonly #mutex = new Mutex();
  #isClosed = false;
  /** Bytes of the log since the last snapshot. */
  #logged = 0;
  /** The value of `#logged` at which the next snapshot is due. */
  #limit = 0;

  constructor(options: CompactorOptions) {
    this.#options = options;
  }

  /** Call it after the log has been loaded. */
  async open(): Promise<void> {
    this.#since = this.#options.clock();
    await this.#measure();
    this.#tidyLater(DELAY_MS);
  }

  /**
   * Ends the segment if it is full. Called after each record is applied.
   *
   * @param isOwn whether this node wrote the record; if not, it waits until the segment is 25% over the limit
   */
  recorded(isOwn: boolean): void {
    const { replica, segmentBytes = SEGMENT_BYTES } = this.#options;
    const bytes = replica.segments.at(-1)?.bytes ?? 0;
    if (bytes >= segmentBytes * (isOwn ? 1 : 1.25)) this.#endSegment();
  }

  /** Ends the open segment if it has records and is older than a day, or if all nodes support a newer format. Called about every second. */
  review(): void {
    const { replica, commonFormat, clock } = this.#options;
    const isOld = clock() - this.#since > SEGMENT_MS && (replica.segments.at(-1)?.bytes ?? 0) > 0;
    if (isOld || commonFormat() > replica.format) this.#endSegment();
  }

  /** Called when a segment has begun, before any of its records is applied. */
  began({ value }: Document): void {
    const { replica, fence, snapshot, clock } = this.#options;
    this.#since = clock();
    const ended = replica.segments.at(-2);
    if (!ended) return;
    this.#logged += ended.bytes;
    const isOwn = fence.isOwn(value.toString().split(' ')[0] ?? '');
    if (isOwn && this.#logged >= this.#limit) {
      const state = snapshot(); // captures the state now, exactly at the end of the segment
      const { position } = replica;
      this.#do(() => this.#writeSnapshot(ended, position, state.events));
    }
    this.#tidyLater(isOwn ? 0 : DELAY_MS);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#due);
    await this.#mutex.waitForUnlock();
  }

  /** Archives the finished segments whose digest is confirmed, and deletes old snapshots and expired archives. */
  async tidy(): Promise<void> {
    const { engine, replica, isConfirmed } = this.#options;
    const archives = await (await engine.view()).list(INDEX);
    for (const segment of replica.segments.filter(({ digest }) => digest !== undefined)) {
      if (!isConfirmed(segment.number)) {
        this.#tidyLater(DELAY_MS);
        break;
      }
      if (!archives.some(({ name }) => numberAfterPrefix(INDEX, name) === segment.number)) await this.#archive(segment);
      replica.forget(segment.number);
    }
    await this.#trim();
  }

  /**
   * Deletes old snapshots, expired archives, and the oldest archives for which the database has no room. It keeps the last two snapshots
   * and all later archives, because a node may start from either.
   */
  async #trim(): Promise<void> {
    const { engine, slowest, retentionMs, maxHistoryBytes, log } = this.#options;
    const view = await engine.view();
    const snapshots = await snapshotsIn(view);
    const needed = snapshots.at(-2)?.number ?? 0;

    // Loop over all numbers, because `snapshots` lists only the trusted ones. This also deletes the snapshots that were interrupted, or
    // written by a node with a wrong state.
    for (let number = snapshots[0]?.number ?? 0; number < needed; number++) {
      await this.#change({ remove: [numbered(SNAPSHOT, number), `${numbered(STATE, number)}/`] });
    }

    const archives = await view.list(INDEX);
    const room = maxHistoryBytes?.() ?? Infinity;
    let left = archives.reduce((sum, document) => sum + storedBytesOf(document), 0);
    for (const document of archives) {
      const number = numberAfterPrefix(INDEX, document.name);
      const { to } = archiveHeadOf(document);
      const isExpired = to < slowest() - retentionMs();
      if (number > needed || (!isExpired && left <= room)) return;
      left -= storedBytesOf(document);

      // Delete the segment's start document only now, together with its archive. While the document exists, a delayed write can neither
      // begin this segment again nor append to the previous one. Once it is gone, the `isStored` condition stops a delayed write from
      // refilling the archive.
      const names = [INDEX, FILTER, SEGMENT].map((kind) => numbered(kind, number));
      const state = number < needed ? [`${numbered(STATE, number)}/`] : []; // left by a process that was killed
      await this.#change({ remove: [...names, `${numbered(ARCHIVE, number)}/`, ...state] });
      if (!isExpired) log('warn', { until: new Date(to).toISOString(), max_bytes: room }, DELETED_EARLY);
    }
  }

  /** Reads how much was logged since the last snapshot, whichever node wrote it. */
  async #measure(): Promise<void> {
    const { engine, replica, snapshotBytes = SNAPSHOT_BYTES } = this.#options;
    const view = await engine.view();
    const last = (await view.list(SNAPSHOT)).at(-1);
    const number = last ? numberAfterPrefix(SNAPSHOT, last.name) : 0;
    this.#limit = Math.max(snapshotBytes, last ? snapshotHeadOf(last).bytes : 0);
    const archives = await view.list(INDEX, numbered(INDEX, number + 1));
    const recent = replica.segments.filter((segment) => segment.number > number && segment.digest !== undefined);
    const bytes = new Map(archives.map((document) => [document.name, archiveHeadOf(document).bytes]));
    for (const segment of recent) bytes.set(numbered(INDEX, segment.number), segment.bytes);
    this.#logged = [...bytes.values()].reduce((sum, each) => sum + each, 0);
  }

  #endSegment(): void {
    const { number } = this.#options.replica;
    if (this.#ending === number) return;
    this.#ending = number;
    this.beginNextSegment().catch(() => (this.#ending = 0));
  }

  /** Begins a segment in the newest format that all nodes know, unless another node has begun one meanwhile. */
  async beginNextSegment(): Promise<void> {
    const { replica, fence, commonFormat } = this.#options;
    const open = replica.segments.at(-1);
    if (!open) return;
    const next = numbered(SEGMENT, open.number + 1);
    await this.#change({
      when: [[next, undefined], open.isStored],
      put: [[next, segmentText(fence.word, Math.max(replica.format, commonFormat()))]],
    });
  }

  async #archive(segment: LogSegment): Promise<void> {
    const indexer = new ArchiveIndexer();
    const { number, isStored, since, digest = '', bytes } = segment;
    let until = since;
    const units = function* (): Generator<ArchivedUnit> {
      for (const record of segment.admitted()) {
        for (const { position, events } of record) yield [(until = position), events];
      }
    };
    const written = (chunk: readonly ArchivedUnit[], place: number) => indexer.add(chunk, place);
    const archive = await this.#writeChunks(segment, `${numbered(ARCHIVE, number)}/`, units(), written);
    const { engine, slowest } = this.#options;
    const { from, to, text } = await indexer.index(slowest(), engine.maxDocumentBytes);
    const stored = archive.bytes + Buffer.byteLength(text);
    const head: ArchiveHead = { since, until, from, to, digest, chunks: archive.chunks, bytes, stored };
    await this.#change({
      when: [isStored, [numbered(INDEX, number), undefined]],
      put: [
        [numbered(INDEX, number), JSON.stringify(head)],
        [numbered(FILTER, number), text],
      ],
      remove: [`${numbered(RECORD, number)}/`],
    });
  }

  async #writeSnapshot(segment: LogSegment, position: number, events: Iterable<DomainEvent>): Promise<void> {
    const { number, isStored, digest = '' } = segment;
    await this.#measure();
    if (this.#logged < this.#limit) return; // another node has written a snapshot
    const written = await this.#writeChunks(segment, `${numbered(STATE, number)}/`, events);
    const head: LogSnapshotHead = { position, digest, ...written };
    await this.#change({
      when: [isStored, [numbered(SNAPSHOT, number), undefined]],
      put: [[numbered(SNAPSHOT, number), JSON.stringify(head)]],
    });
    this.#options.log('info', { segment: number, ...written }, 'wrote a snapshot of the log');
    await this.#measure();
  }

  async #writeChunks<T extends object>(
    { begins, isStored }: LogSegment,
    prefix: string,
    all: Iterable<T>,
    written?: (items: readonly T[], chunk: number) => void,
  ) {
    // Two nodes may archive a segment at the same time, and must write equal chunks. 1.2.0 does not limit the chunks of a segment in an
    // older format, so this release does not either.
    const isLimited = supports({ sharedFormat: segmentFormatOf(begins) }, 'subnets');
    const maxBytes = isLimited ? this.#options.engine.maxDocumentBytes : undefined;
    let chunks = 0;
    let bytes = 0;
    for await (const { items, value } of packed(all, maxBytes)) {
      bytes += value.length;
      written?.(items, chunks);
      await this.#change({ when: [isStored], put: [[numbered(prefix, chunks++), value]] });
    }
    return { chunks, bytes };
  }

  /** Makes a change only if this process still holds its fence, so that a suspended process cannot bring back deleted documents. */
  async #change({ when = [], ...change }: DocumentChange): Promise<void> {
    const { engine, fence } = this.#options;
    if (this.#isClosed) throw new Error('closed');
    const { word } = fence;
    const { isDone, found } = await engine.change({ when: [[fence.name, word], ...when], ...change });
    if (!isDone && found[0]?.value.toString() !== word) throw new Error('the fence has moved');
  }

  #tidyLater(delay: number): void {
    clearTimeout(this.#due);
    this.#due = setTimeout(() => this.#do(() => this.tidy()), delay).unref();
  }

  /** Runs a step after all earlier steps. If it fails, logs a warning and schedules another cleanup. */
  #do(step: () => Promise<void>): void {
    this.#mutex.runExclusive(step).catch((err: unknown) => {
      if (this.#isClosed) return;
      this.#options.log('warn', { err }, 'could not compact the log; will retry');
      this.#tidyLater(DELAY_MS);
    });
  }
}

function storedBytesOf(index: Document): number {
  const { bytes, stored = bytes } = archiveHeadOf(index);
  return stored;
}
