import { crc32 } from 'node:zlib';
import { hex32 } from '../../../../base/net/hex.ts';
import { PoolError } from '../../../../base/errors.ts';
import { NEWEST } from '../../formats.ts';
import type { DomainEvent } from '../../reducers.ts';

/*
 * A journal is a text file with one JSON object per line:
 *
 *   {"v":9,"journal":"ippool","base":0,"prev":"00000000","created":"2026-…","crc":"5f1c…"}      header
 *   {"seq":1,"event":{"type":"network_added",…},"g":99,"crc":"8d02…"}                           record
 *   {"seq":2,"event":{…},"more":true,"g":231,"crc":"…"}                                         first of a commit of two
 *   {"seq":3,"event":{…},"g":231,"crc":"…"}                                                     last of that commit
 *
 *   v     format version; a larger one than ours is refused. A smaller one is read and never appended to: the journal goes
 *         on in a new file of our version. All versions have these kinds of lines; core/store/formats.ts lists the versions
 *   base  number of the last record before this file; the first record here is base + 1
 *   prev  crc of that record, which chains the files together
 *   seq   number of the record, without gaps, except in a thinned segment of the history: see history/thin.ts
 *   more  the next record belongs to the same commit: both count, or neither
 *   g     byte offset in this file at which the batch of this record began. Batch n + 1 is written only when
 *         batch n is durable, so a record with g > X proves that all bytes before X had reached the disk
 *   crc   CRC-32 (IEEE 802.3) over the bytes of the line before `,"crc"`, continued from the crc of the line before
 *
 * A type or a family that this program does not know is refused like a larger version: skipping it would lose state.
 */

/** The newest format that this program reads, and the one that it writes. */
export const FORMAT_VERSION: number = NEWEST.journal;

const CRC_FIELD = ',"crc":"';
/** `,"crc":"01234567"}` */
export const SEAL_LENGTH = CRC_FIELD.length + 8 + 2;
const OPENING_BRACE = 0x7b;

export interface JournalHeader {
  readonly v: number;
  readonly journal: 'ippool';
  readonly base: number;
  readonly prev: string;
  readonly created: string;
  /** Only in a thinned segment of the history; see {@link ../history/thin.ts}. */
  readonly end?: { readonly seq: number; readonly crc: string };
}

export interface JournalRecord {
  readonly seq: number;
  /** How many records before this one were dropped. Only in a thinned segment of the history. */
  readonly dropped?: number;
  readonly event: DomainEvent;
  readonly more?: true;
  readonly g: number;
}

/** Returns the number of the record that must precede this one in its file. */
export function seqBefore({ seq, dropped = 0 }: JournalRecord): number {
  return seq - 1 - dropped;
}

/** Seals the start of a line (`{…` without its closing brace) with its chained crc. Returns the whole line and its crc. */
export function seal(open: string, chain: number): { line: string; crc: number } {
  const crc = crc32(open, chain);
  return { line: open + sealOf(crc), crc };
}

/** Returns the seal of a line: its `crc` member, the closing brace, and the newline. */
export function sealOf(crc: number): string {
  return `${CRC_FIELD}${hex32(crc)}"}\n`;
}

/** The first line of a journal. */
export function encodeHeader(base: number, prev: number, created: string): { line: string; crc: number } {
  const header: JournalHeader = { v: FORMAT_VERSION, journal: 'ippool', base, prev: hex32(prev), created };
  return seal(JSON.stringify(header).slice(0, -1), prev);
}

/**
 * Encodes one record as a sealed line.
 *
 * @param more whether the next record belongs to the same commit
 */
export function encodeRecord(seq: number, event: DomainEvent, more: boolean, g: number, chain: number) {
  return seal(recordHead(seq) + JSON.stringify(event) + recordTail(more, g), chain);
}

/** Returns the text of a record's line before the event. */
export function recordHead(seq: number, dropped = 0): string {
  return dropped === 0 ? `{"seq":${seq},"event":` : `{"seq":${seq},"dropped":${dropped},"event":`;
}

/** Returns the text of a record's line between the event and the `crc` member. */
export function recordTail(more: boolean, g: number): string {
  return `${more ? ',"more":true' : ''},"g":${g}`;
}

/** Parses a sealed line; `undefined` when it does not have that form. Does not check the crc. */
export function unseal(line: Buffer): { value: Record<string, unknown>; body: Buffer; crc: number } | undefined {
  if (line.length <= SEAL_LENGTH || line[0] !== OPENING_BRACE) return undefined;
  const body = line.subarray(0, line.length - SEAL_LENGTH);
  const match = /^,"crc":"([0-9a-f]{8})"\}$/.exec(line.toString('latin1', body.length));
  if (!match?.[1]) return undefined;
  try {
    const value: unknown = JSON.parse(line.toString('utf8'));
    return { value: value as Record<string, unknown>, body, crc: Number.parseInt(match[1], 16) };
  } catch {
    return undefined;
  }
}

/** Whether the CRC written in a line matches the CRC of its body, chained to the CRC of the previous line. */
export function crcMatches({ body, crc }: { body: Buffer; crc: number }, chain: number): boolean {
  return crc32(body, chain) === crc;
}

/** Whether a line has the form of a record (its crc aside). */
export function isRecord(value: Record<string, unknown>): value is Record<string, unknown> & JournalRecord {
  const { seq, dropped = 0, event, g, more } = value;
  return (
    Number.isSafeInteger(seq) &&
    Number.isSafeInteger(dropped) &&
    Number.isSafeInteger(g) &&
    typeof event === 'object' &&
    event !== null &&
    typeof (event as Partial<DomainEvent>).type === 'string' &&
    (more === undefined || more === true)
  );
}

/** Whether a line has the form of a header that this program can read. @throws PoolError `data_mismatch` for a newer version */
export function isHeader(
  value: Record<string, unknown>,
  file: string,
): value is Record<string, unknown> & JournalHeader {
  if (typeof value.v === 'number' && value.v > FORMAT_VERSION) throw newerJournalError(file, value.v);
  const { v, journal, base, prev } = value;
  const chained = typeof prev === 'string' && /^[0-9a-f]{8}$/.test(prev);
  const isKnown = Number.isInteger(v) && Number(v) >= 1 && Number(v) <= FORMAT_VERSION;
  return isKnown && journal === 'ippool' && Number.isSafeInteger(base) && chained;
}

/** The error for a file that a later release wrote. The file is left unchanged. */
export function newerJournalError(file: string, version: number): PoolError {
  return new PoolError(
    'data_mismatch',
    `${file} has format version ${version}, but this program supports only up to ${FORMAT_VERSION}: use the newer ippool that wrote it`,
    { file, version },
  );
}

/** Builds the error for damage that a crash cannot explain. The file stays unchanged, because repair is a separate command. */
export function corruptError(file: string, offset: number, rule: string, what: string): PoolError {
  return new PoolError(
    'data_corrupt',
    `${file} is damaged at byte ${offset}: ${what}. Nothing was changed. ` +
      'Copy the folder, then inspect it with: ippool journal verify DIR, and repair it with: ippool journal repair DIR',
    { file, offset, rule, what },
  );
}

/** Describes which records can no longer be read. */
export function missingRecords(first: number, last: number, of = ''): string {
  return first === last ? `record ${first}${of} is missing` : `records ${first} to ${last}${of} are missing`;
}
