import type { FileHandle } from 'node:fs/promises';
import { nextSlice } from '../../../../base/timing/time-slicer.ts';
import { isRecord, type JournalRecord, unseal } from '../codec/format.ts';

const NEWLINE = 0x0a;
const WINDOW = 8 * 1024;
/** The overlap of consecutive windows, in bytes. It is longer than a record's `{"seq":…,` prefix, so that no prefix is missed. */
const OVERLAP = 32;
/** The number of records to parse before yielding to the event loop, few enough not to delay requests. */
const RECORDS_A_TURN = 256;

/** A text to look for in a line, or a function that works like `indexOf`. */
export type Needle = string | ((data: Buffer, from: number) => number);

export interface Backwards {
  /** The byte offset to read backwards from. A line that extends past it is skipped. */
  readonly end: number;
  /** The byte offset to stop at. Only lines that begin at or after it are read. */
  readonly from: number;
  /** If set, only lines that contain one of these are parsed. */
  readonly needles: readonly Needle[] | undefined;
  /** Bytes per read. */
  readonly chunk: number;
}

/** Parses the record in a line, or returns undefined if it is unreadable. */
export function recordIn(line: Buffer): JournalRecord | undefined {
  const value = unseal(line)?.value;
  return value && isRecord(value) ? value : undefined;
}

/** The records of a journal, newest first. Reads lazily; skips what cannot be read. */
export async function* recordsBackwards(
  handle: FileHandle,
  { end, from, needles, chunk }: Backwards,
): AsyncGenerator<JournalRecord> {
  const begin = Math.max(0, from - 1); // includes the newline of the previous line
  let buffer = Buffer.allocUnsafe(Math.min(chunk, end - begin) + WINDOW);
  let rest = 0; // the number of carried-over bytes at the start of the buffer: the end of a line that begins earlier in the file
  let parsed = 0;

  for (let position = end; position > begin;) {
    const length = Math.min(chunk, position - begin);
    if (buffer.length < length + rest) buffer = Buffer.concat([buffer], 2 * (length + rest));
    buffer.copyWithin(length, 0, rest);
    position -= length;
    if (!(await readAll(handle, buffer.subarray(0, length), position))) return;

    const data = buffer.subarray(0, length + rest);
    const first = position === 0 ? 0 : data.indexOf(NEWLINE) + 1;
    const hasLineStart = position === 0 || first > 0;
    rest = hasLineStart ? first : data.length;
    if (!hasLineStart) continue;

    for (const start of linesBackwards(data, first, needles)) {
      const lineEnd = data.indexOf(NEWLINE, start);
      const record = lineEnd < 0 ? undefined : recordIn(data.subarray(start, lineEnd));
      if (++parsed % RECORDS_A_TURN === 0) await nextSlice();
      if (record) yield record;
    }
  }
}

/**
 * Finds by binary search the byte offset of the first record whose number is at least `seq`, or returns `end` if there is none. The result
 * may be up to `chunk` bytes too large, or more if the search meets a very long line or damage.
 */
export async function offsetOf(handle: FileHandle, seq: number, end: number, chunk: number): Promise<number> {
  let low = 0;
  let high = end;
  while (high - low > chunk) {
    const middle = Math.floor((low + high) / 2);
    const found = await nextRecord(handle, middle, high);
    if (!found) break; // a very long line or damage: stop narrowing, and let the caller read the rest
    if (found.seq >= seq) high = found.offset;
    else low = found.offset;
  }
  return high;
}

/** The first record that begins after `from` and before `end`. */
async function nextRecord(handle: FileHandle, from: number, end: number) {
  const window = Buffer.allocUnsafe(WINDOW);
  for (let position = from; position < end; position += WINDOW - OVERLAP) {
    const { bytesRead } = await handle.read(window, 0, WINDOW, position);
    const found = /\n\{"seq":(\d{1,15}),/.exec(window.toString('latin1', 0, bytesRead));
    if (!found) continue;
    const offset = position + found.index + 1;
    return offset < end ? { offset, seq: Number(found[1]) } : undefined;
  }
  return undefined;
}

/** Returns the start offsets of the lines that contain a needle, or of all lines if there are no needles, last line first. */
function linesBackwards(data: Buffer, first: number, needles: readonly Needle[] | undefined): number[] {
  const starts = new Set<number>();
  if (!needles) {
    for (let at = first; at < data.length;) {
      starts.add(at);
      const end = data.indexOf(NEWLINE, at);
      at = end < 0 ? data.length : end + 1;
    }
  }
  for (const needle of needles ?? []) {
    const find = (from: number) => (typeof needle === 'string' ? data.indexOf(needle, from) : needle(data, from));
    for (let at = find(first); at >= 0;) {
      starts.add(data.lastIndexOf(NEWLINE, at) + 1);
      const end = data.indexOf(NEWLINE, at);
      at = end < 0 ? -1 : find(end);
    }
  }
  return [...starts].sort((a, b) => b - a);
}

async function readAll(handle: FileHandle, into: Buffer, position: number): Promise<boolean> {
  for (let done = 0; done < into.length;) {
    const { bytesRead } = await handle.read(into, done, into.length - done, position + done);
    if (bytesRead === 0) return false;
    done += bytesRead;
  }
  return true;
}
