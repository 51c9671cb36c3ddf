import type { FileHandle } from 'node:fs/promises';
import { type JournalRecord, seqBefore } from '../codec/format.ts';
import { positionGoneError } from '../../position.ts';
import { offsetOf, recordIn } from './file.ts';
import type { ByteRange } from './byte-ranges.ts';

const NEWLINE = 0x0a;
const CHUNK = 1 << 16;
// These patterns match the start and the end of a record, each within END_BYTES bytes.
const BEGINNING = /^\{"seq":(\d{1,15}),"event":\{"type":"(\w+)"/;
const END = /\}(,"more":true)?,"g":(\d{1,15}),"crc":"[0-9a-f]{8}"\}$/;
const END_BYTES = 80;

/** The event types that a reader needs, or undefined for all. Other events may be stripped down to their `type`. */
type Types = readonly string[] | undefined;

/**
 * The commits of a journal after a record, oldest first. Stops at the first record that cannot be read or that leaves a gap;
 * the caller detects that by the number of the last record.
 *
 * @param after number of the last record before the first commit
 * @param end the byte offset at which to stop, which must be the end of a line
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
    if (Math.max(seqBefore(record), after) !== seq) return; // `after` may be a record that was dropped
    seq = record.seq;
    commit.push(record);
    if (record.more) continue;
    yield commit;
    commit = [];
  }
}

/**
 * Like {@link commitsAfter}, but reads only the given byte ranges. The first commit of each range may lack its beginning.
 *
 * @throws PoolError `position_gone` when a record inside a range cannot be read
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
      if (last !== undefined && seqBefore(record) !== last) throw positionGoneError();
      last = record.seq;
      if (record.seq > after) commit.push(record);
      if (record.more) continue;
      if (commit.length > 0) yield commit;
      commit = [];
    }
  }
}

/** Returns a byte offset at or before the start of the record that follows record number `after`. */
async function startBefore(handle: FileHandle, after: number, end: number): Promise<number> {
  // The binary search may overshoot by a chunk, or by more after a very long line. If it did, read the file from the start.
  const near = (await offsetOf(handle, after + 1, end, CHUNK)) - 2 * CHUNK;
  if (near > 0) for await (const { seq } of recordsForwards(handle, near, end)) return seq <= after + 1 ? near : 0;
  return 0;
}

/** Yields the records between two offsets. Lines that are not records are skipped, such as the header or a partial first line. */
async function* recordsForwards(
  handle: FileHandle,
  from: number,
  end: number,
  types?: Types,
): AsyncGenerator<JournalRecord> {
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
      const record = (types && outlineOf(bytes, types)) ?? recordIn(bytes);
      start = line + 1;
      if (record) yield record;
    }
    rest = data.subarray(start);
  }
}

/**
 * Returns a stub record with only the event's type if that type is not wanted, so that the commit keeps its structure. Returns undefined if
 * the line must be parsed in full.
 */
function outlineOf(line: Buffer, wanted: readonly string[]): JournalRecord | undefined {
  const [, seq, type] = BEGINNING.exec(line.toString('latin1', 0, END_BYTES)) ?? [];
  if (type === undefined || wanted.includes(type)) return undefined;
  const [, more, g] = END.exec(line.toString('latin1', Math.max(0, line.length - END_BYTES))) ?? [];
  if (g === undefined) return undefined;
  const record = { seq: Number(seq), event: { type }, g: Number(g) };
  return more ? Object.assign(record, { more: true as const }) : record;
}
