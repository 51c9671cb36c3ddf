import { basename } from 'node:path';
import { hex32 } from '../../../base/net/hex.ts';
import type { DomainEvent } from '../reducers.ts';
import { BlockIndex } from '../history-index/block-index.ts';
import { addEvent } from './history/byte-ranges.ts';
import { type FolderContents, interruptedRepairError, listFolder } from './folder.ts';
import { corruptError, FORMAT_VERSION, type JournalHeader } from './codec/format.ts';
import { type Damage, scanJournal, type ScanSink } from './scan.ts';
import type { OpenDoubts } from '../store.ts';
import { cutShort, lastStopOf } from './last-stop.ts';
import type { LoadProgress } from './load-progress.ts';
import { readSnapshot } from './snapshot.ts';

/** The content of a data folder, and where to continue writing. */
export interface Recovered {
  readonly contents: FolderContents;
  /** The journal to append to; undefined when the folder is empty. */
  readonly last: Tail | undefined;
  readonly doubts: OpenDoubts;
  /** The size of all journals after the newest snapshot, and the size of that snapshot, in bytes. Compaction compares the two. */
  readonly journalBytes: number;
  readonly snapshotBytes: number;
}

export interface Tail {
  readonly path: string;
  /** `v`, `base`, and `prev` come from the header: the format version, and the number and CRC of the last record before this file. */
  readonly v: number;
  readonly base: number;
  readonly prev: number;
  readonly seq: number;
  readonly crc: number;
  /** The length of the intact part, in bytes. The file's `length` is greater if it has a torn tail. */
  readonly end: number;
  readonly length: number;
  /** The index of the blocks of this file in which each network has events. */
  readonly places: BlockIndex;
}

/** Receives the events of a data folder with the numbers of their records. */
export interface RecordSink {
  requireKnown(families: readonly string[]): void;
  /**
   * Applies one event, or returns the rule that it breaks.
   *
   * @param seq the number of the event's record, or for a snapshot event, of the last record that the snapshot covers
   */
  admit(event: DomainEvent, seq: number): string | undefined;
}

/**
 * Reads the newest snapshot and the journals after it, in order. Changes nothing.
 *
 *     snapshot-4711   journal-4711 → journal-9000 → …     each file's base is the last record of the file before
 *
 * @param loading counts the bytes
 * @param sink receives the events, in order
 * @param from the snapshots after this record are ignored
 * @throws PoolError `data_corrupt` for damage, a gap, a missing snapshot, or a missing end; `data_mismatch` for a newer version, or
 *   an event type or a family that this build does not know
 */
export async function recover(
  dir: string,
  sink: RecordSink,
  loading?: LoadProgress,
  from = Infinity,
): Promise<Recovered> {
  const contents = await listFolder(dir);
  if (contents.isRepairing) throw interruptedRepairError(dir);

  const snapshot = contents.snapshots.findLast(({ seq }) => seq <= from);
  const base = snapshot?.seq ?? 0;
  const journals = contents.journals.filter(({ seq }) => seq >= base);
  const first = journals[0];
  if (!first && !snapshot && contents.journals.length === 0) {
    return { contents, last: undefined, journalBytes: 0, snapshotBytes: 0, doubts: [] };
  }
  if (first?.seq !== base) {
    const name = first?.name ?? snapshot?.name ?? dir;
    throw corruptError(name, 0, 'generation', missing(base, first?.seq));
  }

  await loading?.begin([...(snapshot ? [snapshot] : []), ...journals].map(({ path }) => path));
  const read = (bytes: number) => loading?.read(bytes);

  let snapshotBytes = 0;
  let chain: number | undefined;
  if (snapshot) {
    const head = await readSnapshot(
      snapshot.path,
      { requireKnown: (names) => sink.requireKnown(names), admit: (event) => sink.admit(event, base) },
      read,
    );
    if (head.seq !== base) {
      throw corruptError(snapshot.name, 0, 'generation', `it holds the state after record ${head.seq}`);
    }
    chain = head.chain;
    snapshotBytes = head.size;
  }

  let last: Tail | undefined;
  let journalBytes = 0;
  for (const { path, name, seq } of journals) {
    if (last && (last.seq !== seq || last.length !== last.end)) {
      throw corruptError(
        basename(last.path),
        last.end,
        'generation',
        `it ends at record ${last.seq}, but ${name} continues from ${seq}`,
      );
    }

    const expected = chain;
    let head = { v: FORMAT_VERSION, prev: 0 };
    const places = new BlockIndex();
    const records: ScanSink = {
      header: (header) => {
        checkHeader(name, header, seq, expected);
        head = { v: header.v, prev: Number.parseInt(header.prev, 16) };
      },
      commit: (commit, from, end) => {
        for (const { event, seq } of commit) {
          addEvent(places, event, from, end);
          const contradiction = sink.admit(event, seq);
          if (contradiction !== undefined) return contradiction;
        }
        return undefined;
      },
      damage: ({ offset, rule, what }: Damage) => {
        throw corruptError(name, offset, rule, what);
      },
    };

    const end = await scanJournal(path, seq, records, read);
    last = { path, ...head, base: seq, ...end, places };
    chain = end.crc;
    journalBytes += end.end;
  }

  const newest = journals.at(-1) ?? first;
  const { seq: noted, doubts } = await lastStopOf(newest);
  if (last && last.seq < noted) throw corruptError(newest.name, last.end, 'cut', cutShort(last.seq, noted));

  return { contents, last, journalBytes, snapshotBytes, doubts: last?.seq === noted ? doubts : 'all' };
}

/** Checks the header of a journal against its name and its place in the chain. */
export function checkHeader(name: string, header: JournalHeader, base: number, chain: number | undefined): void {
  if (header.base !== base) {
    throw corruptError(name, 0, 'generation', `its header says that it begins after record ${header.base}`);
  }
  if (chain !== undefined && header.prev !== hex32(chain)) {
    throw corruptError(
      name,
      0,
      'chain',
      `it does not continue the file before it (prev ${header.prev}, expected ${hex32(chain)})`,
    );
  }
}

function missing(base: number, first: number | undefined): string {
  if (base > 0) return `journal-${base}.jsonl, which continues from this snapshot, is missing`;
  return `snapshot-${String(first)}.json, from which this journal continues, is missing`;
}
