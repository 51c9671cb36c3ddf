import { rename } from 'node:fs/promises';
import { join } from 'node:path';
import type { JournalRecord } from '../codec/format.ts';
import { segmentName } from '../folder.ts';
import { JournalLog, type LogCommit } from '../log.ts';
import type { DomainEvent } from '../../reducers.ts';

/** The number of records to collect before they are written in one append. */
const BATCH = 5000;

/** Writes records as segments of the history. They keep their numbers, so each gap begins a new segment. */
export class HistoryWriter {
  readonly #dir: string;
  readonly #created: string;
  #log: JournalLog | undefined;
  #pending: LogCommit[] = [];
  /** The number of the last record, written or pending, and the checksum of the last written one. */
  #seq: number;
  #chain: number;

  /** @param before the number and CRC of the record before the first, if known @param created the creation time, in RFC 3339 format */
  constructor(dir: string, before: { readonly seq: number; readonly chain: number }, created: string) {
    this.#dir = dir;
    this.#seq = before.seq;
    this.#chain = before.chain;
    this.#created = created;
  }

  /** Adds the records of one commit. */
  async add(records: readonly JournalRecord[]): Promise<void> {
    let events: DomainEvent[] | undefined;
    for (const { seq, event } of records) {
      if (!this.#log || seq !== this.#seq + 1) {
        this.#log = await JournalLog.create(this.#dir, seq - 1, await this.end(seq - 1), this.#created);
        events = undefined;
      }
      if (!events) this.#pending.push({ events: (events = []) });
      events.push(event);
      this.#seq = seq;
    }
    if (this.#log && this.#seq - this.#log.seq >= BATCH) await this.#log.append(this.#pending.splice(0));
  }

  /** Finishes the current segment. Returns the checksum that a file starting after record `seq` must chain to, or 0 after a gap. */
  async end(seq: number): Promise<number> {
    const log = this.#log;
    if (log) {
      await log.append(this.#pending.splice(0));
      await this.close();
      await rename(log.path, join(this.#dir, segmentName(log.base)));
      this.#chain = log.crc;
    }
    return seq === this.#seq ? this.#chain : 0;
  }

  async close(): Promise<void> {
    const log = this.#log;
    this.#log = undefined;
    await log?.close();
  }
}
