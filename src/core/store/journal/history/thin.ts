import { open, rm } from 'node:fs/promises';
import { hex32 } from '../../../../base/net/hex.ts';
import type { Reducers } from '../../reducers.ts';
import { FORMAT_VERSION, type JournalHeader, recordHead, seal } from '../codec/format.ts';
import { readLineBlocks } from '../codec/lines.ts';
import { REPLACING } from '../file.ts';
import { ioError, type Numbered, publish } from '../folder.ts';
import { scanJournal } from '../scan.ts';
import { indexOf, type SegmentIndex, writeIndex } from './index-file.ts';
import { headerOf } from './verify.ts';

/*
 * An idle host stores the same report every few minutes, to show that it is alive. Thinning rewrites a segment of the history with only
 * the first and the last report of each such run. The state never depends on a segment, and no list shows these reports.
 *
 *   {"v":10,…,"end":{"seq":900,"crc":"…"},"crc":"…"}       the end of the original file, to which the next file is chained
 *   {"seq":121,"event":{…},"g":140,"crc":"…"}              records keep their numbers and their events
 *   {"seq":900,"dropped":778,"event":{…},"g":633,"crc":"…"}     the 778 records before this one were dropped
 */

/** A segment is rewritten only if that saves this many bytes, and this share of its size. */
const MIN_BYTES = 64 * 1024;
const MIN_SHARE = 0.1;

export interface ThinOptions {
  readonly dir: string;
  readonly reducers: Pick<Reducers, 'hasSignsOfLife' | 'signOfLife'>;
}

/** The latest run of equal reports about one subject. */
interface Run {
  readonly content: string;
  /** Its last report, unless that is also its first, or part of a larger commit. */
  readonly last?: { readonly seq: number; readonly bytes: number };
}

/**
 * Drops the repeated signs of life from a segment, and replaces its index. Files that an earlier release wrote stay as they are. A crash
 * leaves the old file or the new one, perhaps with an index that does not fit, which the next start makes again.
 *
 * @returns the number of dropped records
 * @throws if the segment is damaged or the signal is aborted; the segment is then unchanged
 */
export async function thinSegment(
  { dir, reducers }: ThinOptions,
  segment: Numbered,
  { places }: SegmentIndex,
  signal: AbortSignal,
): Promise<number> {
  if (!places.storedTypes()?.some(([type]) => reducers.hasSignsOfLife(type))) return 0;
  const header = await headerOf(segment);
  if (header?.v !== FORMAT_VERSION || header.end) return 0;
  const { repeats, bytes, end } = await findRepeats(segment, reducers, signal);
  if (bytes < Math.max(MIN_BYTES, end.length * MIN_SHARE)) return 0;
  const { v, journal, base, prev, created } = header;
  const thinned: JournalHeader = { v, journal, base, prev, created, end: { seq: end.seq, crc: hex32(end.crc) } };
  const path = `${segment.path}.tmp`;
  try {
    await writeLines(path, linesWithout(repeats, segment, thinned, signal));
    const index = await indexOf({ ...segment, path }, signal);
    if (index.last_seq !== end.seq) {
      throw new Error(`its copy ends with record ${index.last_seq} instead of ${end.seq}`);
    }
    await publish(dir, path, segment.name);
    await writeIndex(dir, index);
  } finally {
    await rm(path, { force: true });
  }
  return repeats.size;
}

/** Verifies a segment, and returns the numbers and the total size of the reports that lie between two equal ones. */
async function findRepeats({ path, seq }: Numbered, reducers: ThinOptions['reducers'], signal: AbortSignal) {
  const runs = new Map<string, Run>();
  const repeats = new Set<number>();
  let bytes = 0;

  const end = await scanJournal(path, seq, {
    header: () => undefined,
    commit: (records, from, to) => {
      signal.throwIfAborted();
      for (const record of records) {
        const sign = reducers.signOfLife(record.event);
        if (!sign) continue;

        const { subject, content } = sign;
        const run = runs.get(subject);
        const isRepeat = run?.content === content && records.length === 1;
        runs.set(subject, isRepeat ? { content, last: { seq: record.seq, bytes: to - from } } : { content });
        if (!isRepeat || !run.last) continue;
        repeats.add(run.last.seq);
        bytes += run.last.bytes;
      }
      return undefined;
    },
    damage: ({ offset, what }) => {
      throw new Error(`it is damaged at byte ${offset}: ${what}`);
    },
  });

  if (end.length !== end.end) throw new Error('its end cannot be read');
  return { repeats, bytes, end };
}

/** Yields the text of the thinned file in pieces. The segment must be intact, so that its lines count its records. */
async function* linesWithout(
  repeats: ReadonlySet<number>,
  { path, seq: base }: Numbered,
  header: JournalHeader,
  signal: AbortSignal,
): AsyncGenerator<string> {
  let sealed = seal(JSON.stringify(header).slice(0, -1), Number.parseInt(header.prev, 16));
  let seq = base;
  let kept = base;
  let offset = Buffer.byteLength(sealed.line);
  yield sealed.line;
  for await (const block of readLineBlocks(path)) {
    signal.throwIfAborted();
    let piece = '';
    for (const line of block) {
      if (line.offset === 0 || repeats.has(++seq)) continue;
      const text = line.bytes.toString();
      const event = text.slice(recordHead(seq).length, text.lastIndexOf(',"g":'));
      sealed = seal(`${recordHead(seq, seq - kept - 1)}${event},"g":${offset}`, sealed.crc);
      piece += sealed.line;
      offset += Buffer.byteLength(sealed.line);
      kept = seq;
    }
    yield piece;
  }
}

async function writeLines(path: string, pieces: AsyncIterable<string>): Promise<void> {
  const handle = await open(path, REPLACING, 0o600);
  try {
    for await (const piece of pieces) await handle.writeFile(piece);
    await handle.sync().catch((error: unknown) => {
      throw ioError(`sync ${path}`, error);
    });
  } finally {
    await handle.close();
  }
}
