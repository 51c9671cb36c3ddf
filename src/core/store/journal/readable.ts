import { crc32 } from 'node:zlib';
import { crcMatches, isRecord, type JournalRecord, unseal } from './codec/format.ts';
import { readFileLines } from './codec/lines.ts';

/** A part of a journal that is neither its header nor an intact record. */
export interface Unreadable {
  readonly offset: number;
  readonly text: string;
}

/** Quotes are escaped inside JSON strings, so this occurs only at the beginning of a record. */
const BEGINNING = /(?=\{"seq":\d{1,15},"event":)/;
const GUESSED_FIELDS: readonly string[] =
  'type network ip end_ip range cidr vm_id host lifetime name program realm status'.split(' ');
const SEAL = /"g":\d+,"crc":"[0-9a-f]{8}"\}/;

/**
 * Yields every intact record of a damaged journal, and the unreadable text between them. This recovers more than a scan, which drops the
 * whole commit around a damaged record: here, one changed byte costs at most one record.
 *
 * @param end the byte offset at which to stop
 */
export async function* readableIn(path: string, end: number): AsyncGenerator<JournalRecord | Unreadable> {
  /** The candidate checksums that the next record may be chained to. Empty if the previous checksum is unknown. */
  let chains: number[] = [];
  /** The expected number of the next record. */
  let next: number | undefined;
  /** Whether unreadable text has come since the last record. */
  let isInterrupted = false;
  /** A record with a wrong checksum. If the next record chains to its recomputed checksum, only the checksum field was damaged. */
  let doubtful: { readonly part: Unreadable; readonly record: JournalRecord; readonly crc: number } | undefined;

  for await (const { offset, bytes } of partsOf(path, end)) {
    const sealed = unseal(bytes);
    if (doubtful) yield sealed && crcMatches(sealed, doubtful.crc) ? doubtful.record : doubtful.part;
    doubtful = undefined;

    const record = sealed && isRecord(sealed.value) ? sealed.value : undefined;
    const part = () => ({ offset, text: bytes.toString('utf8') });
    if (!sealed) {
      yield part();
      isInterrupted = true;
      continue;
    }

    // If the record numbers are consecutive, the unreadable text replaced no record, and the checksum chain can still be verified.
    if (isInterrupted && (!record || record.seq !== next)) chains = [];
    next = record && record.seq + 1;
    isInterrupted = false;

    if (offset === 0 && !record) {
      const crc = crc32(sealed.body, Number.parseInt(String(sealed.value.prev), 16) || 0);
      if (crc !== sealed.crc) yield part();
      chains = [sealed.crc, crc];
    } else if (record && (chains.length === 0 || chains.some((chain) => crcMatches(sealed, chain)))) {
      yield record;
      chains = [sealed.crc];
    } else {
      const crc = crc32(sealed.body, chains[0]);
      if (record) doubtful = { part: part(), record, crc };
      else yield part();
      chains = [sealed.crc, crc];
    }
  }

  if (doubtful) yield doubtful.part;
}

/** The lines of a file. A damaged line is split where a record begins or ends, because its newlines may be among the damage. */
async function* partsOf(path: string, end: number): AsyncGenerator<{ offset: number; bytes: Buffer }> {
  for await (const line of readFileLines(path)) {
    let { offset } = line;
    if (offset >= end) return;
    for (const piece of line.bytes.toString('latin1').split(BEGINNING)) {
      const seal = SEAL.exec(piece);
      const length = seal ? seal.index + seal[0].length : piece.length;
      // A single byte after the checksum field is a damaged newline, and is dropped.
      const texts =
        piece.length > length + 1 ? [piece.slice(0, length), piece.slice(length)] : [piece.slice(0, length)];
      for (const [index, text] of texts.entries()) {
        yield { offset: offset + index * length, bytes: Buffer.from(text, 'latin1') };
      }
      offset += piece.length;
    }
  }
}

/** Guesses from a damaged record which event it held, for the operator's report and for the wait. Any of the fields may itself be damaged. */
export function remainsOf({ text }: Unreadable): { readonly type: string } | undefined {
  const fields = GUESSED_FIELDS.flatMap((name) => {
    const value = new RegExp(`"${name}":"([!#-~]{1,128})"`).exec(text)?.[1];
    return value === undefined ? [] : [[name, value] as const];
  });
  return fields.length === 0 ? undefined : { type: 'an event', ...Object.fromEntries(fields) };
}
