import { readFile } from 'node:fs/promises';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { FORMAT_VERSION } from '../../../../src/core/store/journal/codec/format.ts';
import { recover } from '../../../../src/core/store/journal/recover.ts';
import { type Place, stateOf } from './place.ts';
import { reducersOf } from '../../../support/reducers.ts';

/** A record as written in a journal. */
export interface Written {
  readonly offset: number;
  /** Where the next line begins. */
  readonly end: number;
  readonly seq: number;
  readonly event: PoolEvent;
  readonly more: boolean;
  /** Where its batch began. */
  readonly g: number;
}

/** Reads a journal with JSON.parse only, to compare the result with the real reader. */
export class JournalText {
  readonly bytes: Buffer;
  readonly headerEnd: number;
  readonly records: readonly Written[];
  readonly #states = new Map<number, string[]>();

  constructor(bytes: Buffer) {
    this.bytes = bytes;
    const records: Written[] = [];
    this.headerEnd = bytes.indexOf('\n') + 1;
    for (let offset = this.headerEnd; offset < bytes.length;) {
      const end = bytes.indexOf('\n', offset) + 1;
      const line = JSON.parse(bytes.toString('utf8', offset, end)) as Omit<Written, 'more'> & { more?: true };
      records.push({ offset, end, seq: line.seq, event: line.event, more: line.more === true, g: line.g });
      offset = end;
    }
    this.records = records;
  }

  static async read(path: string): Promise<JournalText> {
    return new JournalText(await readFile(path));
  }

  /** Where the last batch begins. */
  get lastBatch(): number {
    return this.records.at(-1)!.g;
  }

  /** Where the line begins that a byte is in. */
  lineAt(offset: number): number {
    return offset === 0 ? 0 : this.bytes.lastIndexOf('\n', offset - 1) + 1;
  }

  /** Where the last whole commit ends that is not longer than `length` bytes. */
  soundEnd(length: number): number {
    return this.records.filter(({ end, more }) => end <= length && !more).at(-1)?.end ?? this.headerEnd;
  }

  /** The state that the commits lead to which end within `length` bytes. */
  stateAt(length: number): string[] {
    const end = this.soundEnd(length);
    let state = this.#states.get(end);
    if (!state) {
      const pool = new AddressSpace();
      for (const record of this.records) if (record.end <= end) pool.apply(record.event);
      state = stateOf(pool);
      this.#states.set(end, state);
    }
    return state;
  }
}

/** What a start would read, without a lock and without changing anything: a hundred times faster than a start. */
export async function read(place: Place) {
  const pool = new AddressSpace();
  const { last } = await recover(place.dir, reducersOf(pool));
  return { state: stateOf(pool), torn: last !== undefined && last.length > last.end, end: last?.end };
}

/** Whether a changed byte raises the version in a file's header. The file is then refused as newer, whatever its checksum says. */
export function makesLaterVersion(file: Buffer, offset: number, changed: number): boolean {
  const start = Buffer.from(file.subarray(0, 16));
  start[offset] = changed;
  return Number(/^\{"v":(\d+),/.exec(start.toString('latin1'))?.[1]) > FORMAT_VERSION;
}
