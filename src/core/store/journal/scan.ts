import { basename } from 'node:path';
import {
  crcMatches,
  isHeader,
  isRecord,
  type JournalHeader,
  type JournalRecord,
  seqBefore,
  unseal,
} from './codec/format.ts';
import { type FileLine, readLineBlocks } from './codec/lines.ts';

/*
 * Reads a journal and distinguishes a torn tail from damage.
 *
 *     batch k                batch k+1 (the last one written)
 *     [rec][rec][rec]        [rec][rec][re
 *     synced, acknowledged   written, perhaps half of it; never acknowledged
 *
 * A crash can only affect the last batch. The batch may end anywhere, and where the file system wrote its blocks out of
 * order, whole blocks in it may be zero. Anything else, and anything before it, is damage: a record that may have been
 * acknowledged cannot be read, and a start without it could allocate its address twice.
 */

const BLOCK = 512;

/** A damaged place in a journal. */
export interface Damage {
  readonly offset: number;
  readonly rule: 'header' | 'form' | 'crc' | 'seq' | 'batch' | 'event';
  readonly what: string;
}

/** Receives what a scan finds, in the order of the file. */
export interface ScanSink {
  header(header: JournalHeader): void;
  /**
   * Receives the records of one complete commit. Returns the rule that one of them breaks, or undefined.
   *
   * @param from the byte offset at which the commit begins
   * @param end the byte offset at which it ends
   */
  commit(records: readonly JournalRecord[], from: number, end: number): string | undefined;
  /** Damage that a crash cannot explain. Throw to stop; return to continue with the next readable record. */
  damage(damage: Damage): void;
}

/** The intact part of a journal, and the total length including a torn tail. */
export interface ScanEnd {
  /** Number of the last record, or the base when there is none. */
  readonly seq: number;
  /** Crc of the last record, which chains the next one. */
  readonly crc: number;
  /** The length of the intact part, in bytes. */
  readonly end: number;
  /** Length of the file in bytes; larger than `end` when there is a torn tail. */
  readonly length: number;
}

/**
 * Reads a journal from the beginning to the end.
 *
 * @param base from its name: the number of the last record before it
 * @param read called with the number of bytes read since the call before
 * @throws PoolError `data_mismatch` for a newer version
 */
export async function scanJournal(
  path: string,
  base: number,
  sink: ScanSink,
  read?: (bytes: number) => void,
): Promise<ScanEnd> {
  const scan = new Scan(basename(path), base, sink);
  for await (const block of readLineBlocks(path)) {
    for (const line of block) scan.line(line);
    read?.(block.bytes.length);
  }
  return scan.finish();
}

class Scan {
  readonly #file: string;
  readonly #sink: ScanSink;
  #begun = false;
  /** The records of an incomplete commit, and where it begins. */
  #open: JournalRecord[] = [];
  #openAt = 0;
  #seq = 0;
  #crc = 0;
  #chain: number | undefined = 0;
  #batch = 0;
  #sound = { seq: 0, crc: 0, end: 0 };
  #length = 0;
  /** The first bad line, which may be the start of a torn tail. It is damage if a later record proves that it had been synced. */
  #suspect: (Damage & { readonly torn: boolean }) | undefined;

  constructor(file: string, base: number, sink: ScanSink) {
    this.#file = file;
    this.#seq = base;
    this.#sound.seq = base;
    this.#sink = sink;
  }

  line(line: FileLine): void {
    this.#length = line.offset + line.size;
    if (!this.#begun) {
      this.#readHeader(line);
      return;
    }

    const sealed = unseal(line.bytes);
    const record = sealed && line.terminated && isRecord(sealed.value) ? sealed.value : undefined;
    if (this.#suspect) {
      if (!record || (this.#suspect.torn && record.g <= this.#suspect.offset)) return; // inside the batch that may be torn
      this.#sink.damage(this.#suspect);
      this.#resume(record);
    }

    if (!sealed || !record) {
      this.#suspect = { offset: line.offset, torn: looksTorn(line), rule: 'form', what: 'a record cannot be read' };
      this.#chain = undefined;
      return;
    }

    if (this.#chain !== undefined && !crcMatches(sealed, this.#chain)) {
      this.#suspect = {
        offset: line.offset,
        torn: false,
        rule: 'crc',
        what: `record ${record.seq} has a wrong checksum`,
      };
      this.#chain = sealed.crc;
      return;
    }

    this.#chain = sealed.crc;
    this.#crc = sealed.crc;
    this.#record(record, line);
  }

  finish(): ScanEnd {
    if (!this.#begun) this.#sink.damage({ offset: 0, rule: 'header', what: 'the file is empty' });
    if (this.#suspect && !this.#suspect.torn) this.#sink.damage(this.#suspect);
    return { ...this.#sound, length: this.#length };
  }

  /** Reads the header line. A damaged header loses no data, because the file's name and first record have the same information. */
  #readHeader(line: FileLine): void {
    const sealed = unseal(line.bytes);
    const header = sealed && line.terminated && isHeader(sealed.value, this.#file) ? sealed.value : undefined;
    const sound = sealed && header && crcMatches(sealed, Number.parseInt(header.prev, 16));
    this.#begun = true;
    if (!sound) {
      const what = header ? 'the header has a wrong checksum' : 'the header cannot be read';
      this.#sink.damage({ offset: 0, rule: 'header', what });
    }
    this.#chain = sound ? sealed.crc : undefined;
    this.#crc = sealed?.crc ?? 0;
    if (sound) this.#seq = header.base;
    this.#batch = this.#length;
    this.#sound = { seq: this.#seq, crc: this.#crc, end: this.#length };
    if (sound) this.#sink.header(header);
  }

  #record(record: JournalRecord, { offset }: FileLine): void {
    const report = (rule: Damage['rule'], what: string) => this.#sink.damage({ offset, rule, what });
    if (seqBefore(record) !== this.#seq) report('seq', `record ${record.seq} follows record ${this.#seq}`);
    if (record.g !== this.#batch && record.g !== offset) {
      report('batch', `record ${record.seq} names a batch at byte ${record.g}, expected ${this.#batch} or ${offset}`);
    }
    this.#seq = record.seq;
    this.#batch = record.g;
    if (this.#open.length === 0) this.#openAt = offset;
    this.#open.push(record);
    if (record.more) return;
    const contradiction = this.#sink.commit(this.#open, this.#openAt, this.#length);
    if (contradiction !== undefined) {
      this.#sink.damage({ offset: this.#openAt, rule: 'event', what: `record ${record.seq}: ${contradiction}` });
    }
    this.#open = [];
    this.#sound = { seq: this.#seq, crc: this.#crc, end: this.#length };
  }

  /** Resumes the scan at the first readable record after damage. Only verify and repair get here, because a start stops at damage. */
  #resume(record: JournalRecord): void {
    this.#suspect = undefined;
    this.#open = [];
    this.#seq = seqBefore(record);
    this.#batch = record.g;
  }
}

/**
 * Whether a crash during an append can leave such a line: cut off, or with blocks that were never written.
 * A complete line with a changed byte is damage by a disk or a person.
 */
function looksTorn(line: FileLine): boolean {
  if (hasMissingBlock(line)) return true;
  return !line.terminated && !/,"crc":"[0-9a-f]{8}"\}./s.test(line.bytes.toString('latin1'));
}

/**
 * Whether the line has a run of zeros that an unwritten disk block would explain. The run must start at a block boundary or at the start of
 * the line, where the write may have begun, and end at a block boundary or the end of the file. A run that ends at a newline inside a block
 * does not count, because that newline would have been lost too.
 */
function hasMissingBlock({ offset, bytes, terminated }: FileLine): boolean {
  for (let first = bytes.indexOf(0); first >= 0;) {
    let last = first;
    while (bytes[last + 1] === 0) last++;
    const begins = first === 0 || (offset + first) % BLOCK === 0;
    const ends = (last === bytes.length - 1 && !terminated) || (offset + last + 1) % BLOCK === 0;
    if (begins && ends) return true;
    first = bytes.indexOf(0, last + 1);
  }
  return false;
}
