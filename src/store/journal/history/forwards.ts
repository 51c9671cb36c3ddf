import type { FileHandle } from 'node:fs/promises';
import { FastDecoder } from '../codec/fast-decode.ts';
import type { JournalRecord } from '../codec/format.ts';
import { positionGoneError } from '../../position.ts';
import { offsetOf, recordIn } from './file.ts';
import type { ByteRange } from './byte-ranges.ts';

const NEWLINE = 0x0a;
const CHUNK = 1 << 16;
// The two ends of a record, which lie within so many bytes.
const BEGINNING = /^\{"seq":(\d{1,15}),"event":\{"type":"(\w+)"/;
const END = /\}(,"more":true)?,"g":(\d{1,15}),"crc":"[0-9a-f]{8}"\}$/;
const END_BYTES = 80;

/** The types of the events that a reader needs. It may get only the type of any other event. Undefined: all. */
type Types = readonly string[] | undefined;

/**
 * The commits of a journal after a record, oldest first. Stops at the first record that cannot be read or that leaves a gap;
 * the caller detects that by the number of the last record.
 *
 * @param after number of the last record before the first commit
 * @param end where to stop: a line ends there
 */
export async function* commitsAfter(
  handle: FileHandle,
  after: number,
  end: number,
  types?: Types,
): AsyncGenerator<JournalRecord[]> {
  let seq = after;
  let commit: JournalRecord[] = [];
  for await (const record of recordsForwards(handle, await startBefore(handle, after, end), end, types)) {
    if (record.seq <= after) continue;
    if (record.seq !== seq + 1) return;
    seq = record.seq;
    commit.push(record);
    if (record.more) continue;
    yield commit;
    commit = [];
  }
}

/**
 * The same, in some stretches only. The first commit of each may be the rest of one.
 *
 * @throws PoolError `position_gone` when a record in between cannot be read
 */
export async function* commitsIn(
  stretches: readonly ByteRange[],
  handle: FileHandle,
  after: number,
  size: number,
  types?: Types,
): AsyncGenerator<JournalRecord[]> {
  const start = await startBefore(handle, after, size);
  for (const { from, end } of stretches) {
    let commit: JournalRecord[] = [];
    let last: number | undefined;
    for await (const record of recordsForwards(handle, Math.max(from, start), Math.min(end, size), types)) {
      if (last !== undefined && record.seq !== last + 1) throw positionGoneError();
      last = record.seq;
      if (record.seq > after) commit.push(record);
      if (record.more) continue;
      if (commit.length > 0) yield commit;
      commit = [];
    }
  }
}

/** Where to begin, so that the record after a number is read. */
async function startBefore(handle: FileHandle, after: number, end: number): Promise<number> {
  // The search may stop up to a chunk too far, and even further after a very long line: then the whole file is read.
  const near = (await offsetOf(handle, after + 1, end, CHUNK)) - 2 * CHUNK;
  if (near > 0) for await (const { seq } of recordsForwards(handle, near, end)) return seq <= after + 1 ? near : 0;
  return 0;
}

/** Skips what is no record: the header, and the rest of the line in which it begins. */
async function* recordsForwards(
  handle: FileHandle,
  from: number,
  end: number,
  types?: Types,
): AsyncGenerator<JournalRecord> {
  const decoder = new FastDecoder();
  let rest = Buffer.alloc(0);
  for (let position = from; position < end;) {
    const chunk = Buffer.allocUnsafe(Math.min(CHUNK, end - position));
    const { bytesRead } = await handle.read(chunk, 0, chunk.length, position);
    if (bytesRead === 0) return;
    position += bytesRead;
    const data = Buffer.concat([rest, chunk.subarray(0, bytesRead)]);
    let start = 0;
    for (let line = data.indexOf(NEWLINE); line >= 0; line = data.indexOf(NEWLINE, start)) {
      const bytes = data.subarray(start, line);
      const record = (types && outlineOf(bytes, types)) ?? recordIn(bytes, decoder);
      start = line + 1;
      if (record) yield record;
    }
    rest = data.subarray(start);
  }
}

/** A record with only the type of its event, which keeps its place in its commit; undefined: it has to be read. */
function outlineOf(line: Buffer, wanted: readonly string[]): JournalRecord | undefined {
  const [, seq, type] = BEGINNING.exec(line.toString('latin1', 0, END_BYTES)) ?? [];
  if (type === undefined || wanted.includes(type)) return undefined;
  const [, more, g] = END.exec(line.toString('latin1', Math.max(0, line.length - END_BYTES))) ?? [];
  if (g === undefined) return undefined;
  const record = { seq: Number(seq), event: { type }, g: Number(g) };
  return more ? Object.assign(record, { more: true as const }) : record;
}
