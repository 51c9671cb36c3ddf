import { type FileHandle, open } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { crc32 } from 'node:zlib';
import { hex32 } from '../../../base/net/hex.ts';
import type { DomainEvent, EventSink, ReducersSnapshot } from '../reducers.ts';
import { FORMATS } from '../formats.ts';
import { corruptError, FORMAT_VERSION, newerJournalError } from './codec/format.ts';
import { REPLACING } from './file.ts';
import { ioError, publish, snapshotName } from './folder.ts';
import { type FileLine, readLineBlocks } from './codec/lines.ts';

/*
 * A snapshot is one JSON document with one event per line, so that it can be written and read in slices, and by jq:
 *
 *   {"v":8,"snapshot":"ippool","seq":4711,"chain":"8d02…","created":"2026-…","corrected":true,"families":["pool"],"events":[
 *   {"type":"network_added",…},
 *   {"type":"ip_allocated",…}
 *   ],"count":2,"crc":"5f1c…"}
 *
 *   v         format version; see codec/format.ts
 *   seq       the state after this record
 *   chain     crc of that record, the same as `prev` in the header of journal-<seq>
 *   families  names of the event families that have events here; absent in formats 1 and 2
 *   corrected the state includes the corrections of ../replay.ts; absent in the snapshots of earlier releases
 *   count     how many events
 *   crc       CRC-32 over all bytes of the document before `,"crc"`
 */

export interface JournalSnapshotHead {
  readonly seq: number;
  readonly chain: number;
}

interface FullHead extends JournalSnapshotHead {
  /** Empty for formats 1 and 2, which do not name them. */
  readonly families: readonly string[];
}

const NEWLINE = 0x0a;
/** The number of characters to collect before each write. */
const WRITE_CHARACTERS = 64 * 1024;
/** How many bytes are written between two syncs. On ext4, a commit waits while any file is synced, which takes 0.4 s for 200 MB. */
const SYNC_BYTES = 4 * 1024 * 1024;
/** The number of events to encode between two checks of the clock. */
const CLOCK_INTERVAL = 8;

/**
 * Paces the writing of a snapshot in a running server. A slice ends when the millisecond clock ticks instead of after a fixed number of
 * events, because code runs slowly until V8 has compiled it.
 */
export interface Pace {
  /** Returns the time in milliseconds. */
  readonly now: () => number;
  /** Lets requests run between two slices. */
  readonly turn: () => Promise<unknown>;
}

/** Writes a snapshot durably, slice by slice. Returns its size in bytes. */
export async function writeSnapshot(
  dir: string,
  { seq, chain }: JournalSnapshotHead,
  { families, events }: ReducersSnapshot,
  created: string,
  pace?: Pace,
): Promise<number> {
  const name = snapshotName(seq);
  const temporary = join(dir, `${name}.tmp`);
  const handle = await open(temporary, REPLACING, 0o600);
  try {
    const out = new SnapshotFile(handle, temporary);

    const head = {
      v: FORMAT_VERSION,
      snapshot: 'ippool',
      seq,
      chain: hex32(chain),
      created,
      corrected: true,
      families,
    };
    out.text = `${JSON.stringify(head).slice(0, -1)},"events":[`;

    let count = 0;
    let began = pace?.now();
    for (const event of events) {
      out.text += `${count++ === 0 ? '\n' : ',\n'}${JSON.stringify(event)}`;
      const isFull = out.text.length >= WRITE_CHARACTERS;
      const isSliceOver = isFull || (count % CLOCK_INTERVAL === 0 && pace?.now() !== began);
      if (!isSliceOver) continue;

      if (isFull) await out.flush();
      await pace?.turn();
      began = pace?.now();
    }

    out.text += `\n],"count":${count}`;
    await out.flush();
    out.text = `,"crc":"${hex32(out.crc)}"}\n`;
    await out.flush();

    await out.sync();
    await publish(dir, temporary, name);
    return out.size;
  } finally {
    await handle.close();
  }
}

class SnapshotFile {
  readonly #handle: FileHandle;
  readonly #path: string;
  #synced = 0;
  text = '';
  crc = 0;
  size = 0;

  constructor(handle: FileHandle, path: string) {
    this.#handle = handle;
    this.#path = path;
  }

  async flush(): Promise<void> {
    const bytes = Buffer.from(this.text);
    this.text = '';
    this.crc = crc32(bytes, this.crc);
    this.size += bytes.length;
    await this.#handle.writeFile(bytes);
    if (this.size - this.#synced >= SYNC_BYTES) await this.sync();
  }

  async sync(): Promise<void> {
    this.#synced = this.size;
    await this.#handle.sync().catch((error: unknown) => {
      throw ioError(`sync ${this.#path}`, error);
    });
  }
}

/**
 * Reads a snapshot, handing over its events in order.
 *
 * @param sink receives the names of the families, then the events in order
 * @param read called with the number of bytes read since the call before
 * @throws PoolError `data_corrupt` when its content is not as written, `data_mismatch` for a newer version or an unknown family
 */
export async function readSnapshot(
  path: string,
  sink: EventSink,
  read?: (bytes: number) => void,
): Promise<JournalSnapshotHead & { readonly size: number }> {
  const file = basename(path);
  const { head, end, count, size } = await verifyChecksum(path, file);
  sink.requireKnown(head.families);

  let events = 0;
  for await (const block of readLineBlocks(path)) {
    for (const line of block) {
      const { offset } = line;
      if (offset === 0 || offset >= end) continue;
      const value = eventOf(line);
      if (!value) throw corruptError(file, offset, 'form', `event ${events + 1} cannot be read`);
      const violation = sink.admit(value);
      if (violation !== undefined) throw corruptError(file, offset, 'event', violation);
      events++;
    }
    read?.(block.bytes.length);
  }

  if (events !== count) {
    throw corruptError(file, end, 'count', `the snapshot should have ${count} events, it has ${events}`);
  }
  return { seq: head.seq, chain: head.chain, size };
}

/** Whether a snapshot was written by a release that corrects the contradictions of earlier ones. Reads only its first line. */
export async function isCorrected(path: string): Promise<boolean> {
  for await (const { bytes } of readLineBlocks(path)) {
    return parse(`${firstLine(bytes).toString('utf8')}]}`)?.corrected === true;
  }
  return false;
}

function eventOf(line: FileLine): DomainEvent | undefined {
  const text = line.bytes.toString('utf8');
  const value = parse(text.endsWith(',') ? text.slice(0, -1) : text);
  return typeof value?.type === 'string' ? (value as unknown as DomainEvent) : undefined;
}

/** Reads a snapshot for its checksum, before any event of it is used. Returns where its last line begins. */
async function verifyChecksum(path: string, file: string) {
  let head: FullHead | undefined;
  /** The last line read so far. It is held back, because the checksum covers only part of the file's last line. */
  let last = { offset: 0, bytes: Buffer.alloc(0) };
  let crc = 0;
  for await (const { offset, bytes } of readLineBlocks(path)) {
    crc = crc32(last.bytes, crc);
    head ??= readHead(firstLine(bytes), file);
    const start = bytes.lastIndexOf(NEWLINE, -2) + 1;
    crc = crc32(bytes.subarray(0, start), crc);
    last = { offset: offset + start, bytes: Buffer.from(bytes.subarray(start)) };
  }

  const seal = /^\],"count":(\d{1,15}),"crc":"([0-9a-f]{8})"\}\n$/.exec(last.bytes.toString('latin1'));
  if (!head || !seal) throw corruptError(file, last.offset, 'form', 'the snapshot is truncated');
  crc = crc32(last.bytes.subarray(0, last.bytes.lastIndexOf(',"crc"')), crc);
  if (seal[2] !== hex32(crc)) throw corruptError(file, last.offset, 'crc', 'the snapshot has a wrong checksum');
  return { head, end: last.offset, count: Number(seal[1]), size: last.offset + last.bytes.length };
}

function firstLine(bytes: Buffer): Buffer {
  const end = bytes.indexOf(NEWLINE);
  return end < 0 ? bytes : bytes.subarray(0, end);
}

function readHead(bytes: Buffer, file: string): FullHead {
  const value = parse(`${bytes.toString('utf8')}]}`);
  if (typeof value?.v === 'number' && value.v > FORMAT_VERSION) throw newerJournalError(file, value.v);
  const { v, seq, chain } = value ?? {};
  const families = Number(v) < FORMATS.families.journal ? [] : value?.families;
  if (value?.snapshot !== 'ippool' || typeof seq !== 'number' || typeof chain !== 'string' || !areTexts(families)) {
    throw corruptError(file, 0, 'header', 'the first line of the snapshot cannot be read');
  }
  return { seq, chain: Number.parseInt(chain, 16), families };
}

function areTexts(value: unknown): value is string[] {
  return Array.isArray(value) && value.every((each) => typeof each === 'string');
}

function parse(text: string): Record<string, unknown> | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : undefined;
  } catch {
    return undefined;
  }
}
