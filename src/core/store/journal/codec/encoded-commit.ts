import { crc32 } from 'node:zlib';
import type { Steps } from '../../../../base/collections/steps.ts';
import type { DomainEvent } from '../../reducers.ts';
import { recordHead, recordTail, SEAL_LENGTH, sealOf } from './format.ts';

/** The number of events in one piece. Adding their checksums takes a few milliseconds. */
const PIECE = 1000;
/** The cost of encoding an event; see {@link Steps}. */
const ENCODE = 20;

/** Consecutive events of a commit, encoded as JSON and concatenated. */
interface Piece {
  readonly bytes: Buffer;
  /** The offset in `bytes` at which each event ends. */
  readonly ends: readonly number[];
}

/** Lines of a journal, with the number and the crc of their last record. */
export interface EncodedLines {
  readonly bytes: Buffer;
  readonly seq: number;
  readonly crc: number;
}

/**
 * A large commit whose events were encoded before it was queued. Later commits then wait only for the parts that depend on its place in the
 * journal: sequence numbers, offsets, and chained checksums.
 */
export type EncodedCommit = readonly Piece[];

export function* encodeCommit(events: readonly DomainEvent[]): Steps<EncodedCommit> {
  const pieces: Piece[] = [];
  for (let first = 0; first < events.length; first += PIECE) {
    const ends: number[] = [];
    let text = '';
    let end = 0;
    for (const event of events.slice(first, first + PIECE)) {
      const json = JSON.stringify(event);
      end += Buffer.byteLength(json);
      ends.push(end);
      text += json;
      yield ENCODE;
    }
    pieces.push({ bytes: Buffer.from(text), ends });
  }
  return pieces;
}

/**
 * Produces the same lines as {@link ./format.ts encodeRecord}, piece by piece.
 *
 * @param before the number and CRC of the record before the commit
 */
export function* sealCommit(
  commit: EncodedCommit,
  before: Omit<EncodedLines, 'bytes'>,
  g: number,
): Generator<EncodedLines> {
  let { seq, crc } = before;
  const last = commit.reduce((sum, { ends }) => sum + ends.length, seq);
  const tail = recordTail(true, g);
  const lastTail = recordTail(false, g);
  const overhead = recordHead(last).length + tail.length + SEAL_LENGTH + 1;
  for (const { bytes, ends } of commit) {
    const lines = Buffer.allocUnsafe(bytes.length + ends.length * overhead);
    let from = 0;
    let at = 0;
    for (const end of ends) {
      const start = at;
      at = writeAscii(lines, at, recordHead(++seq));
      at += bytes.copy(lines, at, from, end);
      at = writeAscii(lines, at, seq === last ? lastTail : tail);
      crc = crc32(new Uint8Array(lines.buffer, lines.byteOffset + start, at - start), crc);
      at = writeAscii(lines, at, sealOf(crc));
      from = end;
    }
    yield { bytes: lines.subarray(0, at), seq, crc };
  }
}

/** Writes ASCII text, faster than `Buffer.write` does for short texts. @returns the offset after the text */
function writeAscii(bytes: Buffer, at: number, text: string): number {
  for (let i = 0; i < text.length; i++) bytes[at + i] = text.charCodeAt(i);
  return at + text.length;
}
