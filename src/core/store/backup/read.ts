import { open } from 'node:fs/promises';
import { pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { PoolError } from '../../../base/errors.ts';
import type { DomainEvent } from '../reducers.ts';
import { crcMatches, unseal } from '../journal/codec/format.ts';
import { type BackupCommit, type BackupCounts, type BackupHead, parseBackupHead } from './format.ts';

/** Receives the parts of a backup in their order. */
export interface BackupSink {
  head?(head: BackupHead): void;
  state?(events: readonly DomainEvent[]): void | Promise<void>;
  history?(commits: readonly BackupCommit[]): void | Promise<void>;
}

export interface BackupFacts {
  readonly head: BackupHead;
  readonly counts: BackupCounts;
}

const NEWLINE = 0x0a;
/** The maximum length of a line, in bytes. It is this large because a commit is never split across lines. */
const LONGEST = 256 * 1024 * 1024;
const GZIP = 0x1f;
/** The bytes that are unpacked at once. Each chunk costs a round trip to a thread of zlib. */
const CHUNK = 256 * 1024;
const REMEDY = 'Nothing was changed. Copy the file again from its source, or use an earlier backup';

/**
 * Reads a backup and checks every line of it.
 *
 * @param file the path of a backup, gzipped or plain
 * @param name the file's name in error messages
 * @throws PoolError `data_corrupt` with the place of the damage; `data_mismatch` when it is not a backup, or is from a later version;
 *   `data_io`; any error that the sink throws
 */
export async function readBackup(file: string, sink: BackupSink, name = file): Promise<BackupFacts> {
  const reader = new BackupReader(name, sink);
  try {
    for await (const chunk of textOf(file)) await reader.write(chunk);
  } catch (error) {
    throw error instanceof PoolError ? error : reader.errorOf(error as NodeJS.ErrnoException);
  }
  return reader.end();
}

/**
 * Passes the text of a backup through unchanged, and checks each line on the way.
 *
 * @throws PoolError as {@link readBackup}. An incomplete backup is detected only after its last piece has been yielded
 */
export async function* checkedBackup(pieces: AsyncIterable<string>, name: string): AsyncGenerator<string> {
  const reader = new BackupReader(name, {});
  for await (const piece of pieces) {
    await reader.write(Buffer.from(piece));
    yield piece;
  }
  reader.end();
}

/** Yields the content of a file, and decompresses it if it is gzipped. */
async function* textOf(file: string): AsyncGenerator<Buffer> {
  await using handle = await open(file);
  const { buffer: first } = await handle.read(Buffer.alloc(1), 0, 1, 0);
  const input = handle.createReadStream({ start: 0 });
  const text = first[0] === GZIP ? pipeline(input, createGunzip({ chunkSize: CHUNK }), () => undefined) : input;
  yield* text as AsyncIterable<Buffer>; // rethrows the errors of the pipeline
}

/** Checks the lines of a backup one after the other. */
class BackupReader {
  readonly #file: string;
  readonly #sink: BackupSink;
  #head: BackupHead | undefined;
  #end: BackupCounts | undefined;
  /** The pieces of the current, unfinished line; `#length` is their total size in bytes. */
  #rest: Buffer[] = [];
  #length = 0;
  /** The number of the line that was read last. */
  #line = 0;
  #crc = 0;
  #state = 0;
  #history = 0;

  /** @param file the file's name in error messages */
  constructor(file: string, sink: BackupSink) {
    this.#file = file;
    this.#sink = sink;
  }

  /** Reads the next part of the text. */
  async write(chunk: Buffer): Promise<void> {
    let start = 0;
    for (let end = chunk.indexOf(NEWLINE); end >= 0; end = chunk.indexOf(NEWLINE, start)) {
      const line = chunk.subarray(start, end);
      await this.#read(this.#rest.length === 0 ? line : Buffer.concat([...this.#rest, line]));
      this.#rest = [];
      this.#length = 0;
      start = end + 1;
    }
    if (start === chunk.length) return;
    this.#rest.push(chunk.subarray(start));
    this.#length += chunk.length - start;
    if (this.#length > LONGEST) throw this.#line === 0 ? this.#foreign(chunk) : this.#damaged('the line is too long');
  }

  /** @param bytes a line without its newline */
  async #read(bytes: Buffer): Promise<void> {
    this.#line++;
    const sealed = this.#end ? undefined : unseal(bytes);
    if (!sealed && this.#line === 1) throw this.#foreign(bytes);
    if (!sealed) {
      throw this.#damaged(this.#end ? 'there is data after the end of the backup' : 'the line cannot be read');
    }
    if (!crcMatches(sealed, this.#crc)) throw this.#damaged('the line has a wrong checksum');
    this.#crc = sealed.crc;

    const { state, history, end, failed } = sealed.value as {
      readonly state?: DomainEvent[];
      readonly history?: BackupCommit[];
      readonly end?: BackupCounts;
      readonly failed?: string;
    };
    if (!this.#head) {
      this.#head = parseBackupHead(sealed.value, this.#file);
      if (!this.#head) throw this.#foreign(bytes);
      this.#sink.head?.(this.#head);
    } else if (state) {
      this.#state += state.length;
      await this.#sink.state?.(state);
    } else if (history) {
      for (const [, events] of history) this.#history += events.length;
      await this.#sink.history?.(history);
    } else if (end) {
      if (end.state !== this.#state || end.history !== this.#history) {
        throw this.#damaged('lines before it are missing');
      }
      this.#end = end;
    } else if (failed !== undefined) {
      const text = `${this.#file} is incomplete, because the backup failed: ${failed}. Back up again, or use an earlier one`;
      throw new PoolError('data_corrupt', text, { file: this.#file });
    }
  }

  /** @throws PoolError `data_corrupt` when lines are missing */
  end(): BackupFacts {
    if (this.#head && this.#end) return { head: this.#head, counts: this.#end };
    throw this.#line === 0 ? this.#foreign(Buffer.concat(this.#rest)) : this.#damaged('the file is truncated');
  }

  /** Converts an error of the operating system or of zlib to a PoolError. */
  errorOf(error: NodeJS.ErrnoException): PoolError {
    const { code = '', message } = error;
    if (code === 'Z_BUF_ERROR') return this.#damaged('the file is truncated');
    if (code.startsWith('Z_')) return this.#damaged(message);
    const text = code === 'ENOENT' ? 'there is no such file' : message;
    return new PoolError('data_io', `Cannot read ${this.#file}: ${text}`, { file: this.#file, errno: code }, error);
  }

  #damaged(what: string): PoolError {
    const file = this.#file;
    const text = `${file} is damaged at line ${Math.max(1, this.#line)}: ${what}. ${REMEDY}`;
    return new PoolError('data_corrupt', text, { file, line: this.#line, what });
  }

  #foreign(bytes: Buffer): PoolError {
    const file = this.#file;
    const isExport = /^\{"format":"ippool"/.test(bytes.toString('latin1', 0, 20));
    const what =
      bytes.length === 0
        ? 'it is empty'
        : isExport
          ? 'it is an export: use ippool import'
          : 'it was not written by ippool backup';
    return new PoolError('data_mismatch', `${file} is not a backup: ${what}. Nothing was changed`, { file });
  }
}
