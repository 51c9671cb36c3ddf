import { join } from 'node:path';
import { finish, type Steps } from '../../../base/collections/steps.ts';
import { PoolError } from '../../../base/errors.ts';
import { nextUrgentSlice } from '../../../base/timing/time-slicer.ts';
import type { Backlog } from '../backlog.ts';
import type { DomainEvent } from '../reducers.ts';
import { AppendFile } from './file.ts';
import { ioError, journalName, publish } from './folder.ts';
import { type EncodedCommit, type EncodedLines, sealCommit } from './codec/encoded-commit.ts';
import { encodeHeader, encodeRecord } from './codec/format.ts';
import { Indexer } from '../history-index/history-index.ts';
import { BlockIndex } from '../history-index/block-index.ts';
import type { SegmentIndex } from './history/index-file.ts';
import { addEvent } from './history/byte-ranges.ts';
import type { Tail } from './recover.ts';

/** The disk is full, or a quota or file size limit is reached. There may be room again later. */
const FULL: ReadonlySet<string> = new Set(['ENOSPC', 'EDQUOT', 'EFBIG']);
const PROBE_BYTES = 4096;
const NEWLINE = 0x0a;
/** Records that are encoded between two turns of the event loop: a few milliseconds of work. */
const SLICE = 1000;
/** The cost of indexing an event; see {@link Steps}. */
const INDEX = 12;

export interface LogCommit {
  readonly events: readonly DomainEvent[];
  readonly encoded?: EncodedCommit | undefined;
}

/**
 * Whether an operating system error means that the disk is full. With O_DSYNC, the error may also come from the sync that is part of the
 * write. It is still not fatal, because truncating and syncing the file puts it back into a known state.
 */
export function isFull(error: unknown): boolean {
  return FULL.has((error as NodeJS.ErrnoException | undefined)?.code ?? '');
}

/** The current journal: its file, and the number and crc of its last record. */
export class JournalLog {
  readonly #file: AppendFile;
  /** Number of the last record before this file. */
  readonly base: number;
  #seq: number;
  #crc: number;
  /** Indexes every record of this file; undefined when an earlier process wrote some of them. */
  readonly #indexer: Indexer | undefined;
  /** The index of where each network has events in this file, including events that an earlier process wrote. */
  readonly places: BlockIndex;
  readonly #created: string;

  private constructor(
    file: AppendFile,
    { base, seq, crc, places }: Pick<Tail, 'base' | 'seq' | 'crc' | 'places'>,
    created?: string,
  ) {
    this.#file = file;
    this.base = base;
    this.#seq = seq;
    this.#crc = crc;
    this.places = places;
    this.#created = created ?? '';
    this.#indexer = created === undefined ? undefined : new Indexer();
  }

  /** Creates a journal durably under a temporary name first, so that a journal with half a header never exists. */
  static async create(dir: string, base: number, prev: number, created: string): Promise<JournalLog> {
    const name = journalName(base);
    const temporary = join(dir, `${name}.tmp`);
    const header = encodeHeader(base, prev, created);
    const bytes = Buffer.from(header.line);
    const file = await AppendFile.open(temporary, 0);
    try {
      await file.append(bytes);
      await publish(dir, temporary, name);
    } catch (error) {
      await file.close();
      throw error;
    }
    file.path = join(dir, name);
    return new JournalLog(file, { base, seq: base, crc: header.crc, places: new BlockIndex() }, created);
  }

  /**
   * Opens a journal for appending after its last intact commit. The file is synced first, because after kill -9 its last batch may exist
   * only in the page cache, and everything that is served must be on the disk.
   */
  static async resume(tail: Tail): Promise<JournalLog> {
    const file = await AppendFile.open(tail.path, tail.end);
    await file.sync();
    return new JournalLog(file, tail);
  }

  get path(): string {
    return this.#file.path;
  }

  /** Number of the last record. */
  get seq(): number {
    return this.#seq;
  }

  /** Crc of the last record, or of the header when there is none. */
  get crc(): number {
    return this.#crc;
  }

  get bytes(): number {
    return this.#file.position;
  }

  /** Whether the next start would read what is appended now; see {@link AppendFile.isInPlace}. */
  isInPlace(): boolean {
    return this.#file.isInPlace();
  }

  /**
   * Returns this file's index for history searches, or undefined if the index must be built by reading the file. Call it after the last
   * append has been indexed.
   */
  index(): SegmentIndex | undefined {
    const { base, seq: last_seq, bytes, places } = this;
    const index = this.#indexer?.index(Date.parse(this.#created) || 0);
    return index && { base, last_seq, ...index, places, bytes };
  }

  /**
   * Writes one batch of commits, durably.
   *
   * @param backlog the queue in which to index a large batch; without it, every batch is indexed immediately
   * @throws PoolError `storage_full` when there was no room; the file is then durably truncated to its previous length.
   *   `data_io` when the contents of the disk are unknown, which is fatal
   */
  async append(commits: readonly LogCommit[], backlog?: Backlog): Promise<void> {
    const pieces: Buffer[] = [];
    let seq = this.#seq;
    let crc = this.#crc;
    for (const piece of this.#encode(commits)) {
      if (pieces.length > 0) await nextUrgentSlice(); // reads are served meanwhile, but all later commits wait
      pieces.push(piece.bytes);
      seq = piece.seq;
      crc = piece.crc;
    }
    const bytes = pieces.length === 1 && pieces[0] ? pieces[0] : Buffer.concat(pieces);

    const began = this.#file.position;
    try {
      await this.#file.append(bytes);
    } catch (error) {
      if (!isFull(error)) throw ioError(`write ${this.path}`, error);
      await this.#undoAppend();
      const { code = '' } = error as NodeJS.ErrnoException;
      throw new PoolError(
        'storage_full',
        `Nothing was changed: no space on the disk (${code}). Free up space for the data folder and try again`,
        { errno: code },
      );
    }

    const isLarge = seq - this.#seq > SLICE;
    this.#seq = seq;
    this.#crc = crc;

    const indexing = this.#addToIndex(commits, bytes, began);
    if (backlog && (isLarge || backlog.pending)) backlog.add(indexing);
    else finish(indexing);
  }

  /** Whether there is room for a batch: writes zeros and truncates them again. @throws PoolError `data_io` */
  async hasRoom(): Promise<boolean> {
    const began = this.#file.position;
    let room = true;
    try {
      await this.#file.append(new Uint8Array(PROBE_BYTES));
    } catch (error) {
      if (!isFull(error)) throw ioError(`write ${this.path}`, error);
      room = false;
    }
    this.#file.position = began;
    await this.#undoAppend();
    return room;
  }

  close(): Promise<void> {
    return this.#file.close();
  }

  async #undoAppend(): Promise<void> {
    try {
      await this.#file.truncate();
    } catch (error) {
      throw ioError(`undo a failed write to ${this.path}`, error);
    }
    await this.#file.sync();
  }

  /** @param bytes the encoded lines of the commits @param began the offset of those lines in the file */
  *#addToIndex(commits: readonly LogCommit[], bytes: Buffer, began: number): Steps {
    let end = 0;
    for (const { events } of commits) {
      const from = end;
      if (commits.length === 1) {
        end = bytes.length;
      } else {
        for (let left = events.length; left > 0; left--) {
          end = bytes.indexOf(NEWLINE, end) + 1;
          if (left % SLICE === 0) yield SLICE;
        }
      }
      for (const event of events) {
        addEvent(this.places, event, began + from, began + end);
        this.#indexer?.add(event);
        yield INDEX;
      }
    }
  }

  /** Encodes a batch as journal lines, and yields them in pieces. */
  *#encode(commits: readonly LogCommit[]): Generator<EncodedLines> {
    const g = this.#file.position;
    let lines = '';
    let seq = this.#seq;
    let crc = this.#crc;
    const take = (): EncodedLines => {
      const bytes = Buffer.from(lines);
      lines = '';
      return { bytes, seq, crc };
    };

    for (const { events, encoded } of commits) {
      if (encoded) {
        if (lines !== '') yield take();
        for (const piece of sealCommit(encoded, { seq, crc }, g)) {
          ({ seq, crc } = piece);
          yield piece;
        }
        continue;
      }

      let left = events.length;
      for (const event of events) {
        const sealed = encodeRecord(++seq, event, --left > 0, g, crc);
        lines += sealed.line;
        crc = sealed.crc;
        if ((seq - this.#seq) % SLICE === 0) yield take();
      }
    }

    if (lines !== '') yield take();
  }
}
