import { type FileHandle, open } from 'node:fs/promises';
import { join } from 'node:path';
import { Delivery, type Delivered } from '../../delivered.ts';
import { formatPosition, parsePosition, positionGoneError } from '../../position.ts';
import {
  type History,
  type HistorySearch,
  isRecordNumber,
  matches,
  numberedId,
  type PartOfUse,
  type Recorded,
  type Where,
} from '../../history.ts';
import { spellingsOf } from '../../../pool/owner/normalize.ts';
import { type IsAbandoned, stopIfAbandoned } from '../../../../base/timing/time-slicer.ts';
import { ioError, journalName, listFolder, segmentName } from '../folder.ts';
import { type Needle, offsetOf, recordsBackwards } from './file.ts';
import { commitsAfter, commitsIn } from './forwards.ts';
import { hostnameNeedles } from './hostname-needles.ts';
import type { SegmentIndex } from './index-file.ts';
import { type Committed, Indexes, type ToRead } from './indexes.ts';
import { NeedleFilters } from './needle-filters.ts';
import type { ByteRange } from './byte-ranges.ts';

/** Bytes per read. A search for a rare text skips most lines, so it uses large reads; other searches use small reads to answer early. */
const CHUNK_TO_SEARCH = 1 << 20;
const CHUNK_TO_READ = 1 << 16;
const WHOLE: readonly ByteRange[] = [{ from: 0, end: Infinity }];

type CommittedNow = () => Committed | undefined | Promise<Committed | undefined>;

interface Opened {
  readonly handle: FileHandle;
  readonly size: number;
  readonly isJournal: boolean;
  /** The byte ranges to read, or undefined for the whole file. */
  readonly stretches: readonly ByteRange[] | undefined;
}

/**
 * Searches the files of a data folder while the journal is being written:
 *
 *     history-0 … history-9000        journal-12000      journal-16000 ........|....
 *     opened when their indexes say so                   newest          committed  not yet
 *
 * A search sees what was committed when it began. The files may be renamed meanwhile, or replaced by a thinned copy, but the committed part
 * of an open file never changes.
 */
export class JournalHistory implements History {
  readonly #dir: string;
  readonly #committed: CommittedNow;
  readonly #indexes: Indexes;
  readonly #filters = new NeedleFilters();

  constructor(dir: string, committed: CommittedNow) {
    this.#dir = dir;
    this.#committed = committed;
    this.#indexes = new Indexes(dir);
  }

  async *search(query: HistorySearch, isAbandoned?: IsAbandoned): AsyncGenerator<Recorded> {
    const committed = await this.#committed();
    if (!committed) return;
    const before = query.after === undefined ? Number.POSITIVE_INFINITY : Number(query.after);
    let newer = Number.POSITIVE_INFINITY; // the base of the next newer file
    for await (const base of this.#basesFrom(committed.base)) {
      stopIfAbandoned(isAbandoned);
      const begins = newer;
      newer = base;
      if (!(base + 1 < before)) continue;
      const toRead = await this.#indexes.toRead(base, query, committed);
      const file = toRead.stretches?.length === 0 ? undefined : await this.#openParts(base, toRead, committed);
      if (!file) continue; // nothing matches, or retention has just deleted the file
      try {
        yield* this.#inFile(base, file, query, begins < before ? Number.POSITIVE_INFINITY : before);
      } finally {
        await file.handle.close();
      }
    }
  }

  async *after(
    position?: string,
    where: Where = {},
    gaps = position === undefined ? 'skip' : 'refuse',
  ): AsyncGenerator<Delivered> {
    const committed = await this.#committed();
    if (!committed) return;

    const bases = (await this.#bases(committed.base)).reverse();
    let seq = position === undefined ? (bases[0] ?? 0) : (parsePosition(position) ?? -1);
    const first = bases.findLastIndex((base) => base <= seq);
    if (first < 0) throw positionGoneError();

    for (const [index, base] of bases.entries()) {
      if (index < first) continue;
      if (base > seq) {
        // Records are missing before this file. A gap that a repair has left may be skipped. But if the previous file's index lists more
        // records than could be read, that file is damaged, and the gap is never skipped.
        const previous = await this.#indexes.of(bases[index - 1] ?? 0);
        if (gaps === 'refuse' || (previous?.last_seq ?? seq) > seq) throw positionGoneError();
        seq = base;
      }

      const toRead = await this.#indexes.toRead(base, where, committed);
      const { stretches, last_seq = seq } = toRead;
      const commits = stretches?.length === 0 ? [] : this.#readAfter(seq, base, committed, toRead, where);
      for await (const records of commits) {
        seq = records.at(-1)?.seq ?? seq;
        yield new Delivery(
          seq,
          'replay',
          records.map(({ event }) => event),
        );
      }
      seq = Math.max(seq, last_seq);
    }
  }

  async *use(): AsyncGenerator<PartOfUse> {
    const committed = await this.#committed();
    if (!committed) return;
    const finished = (await this.#bases(committed.base)).slice(1).reverse();
    // Files without an index are left out if no newer file has one: an earlier process began them, and they are not indexed yet. If a newer
    // file has an index, the missing index was damaged, so it is rebuilt.
    let missing: number[] = [];
    for (const base of finished) {
      const index = await this.#indexes.of(base);
      if (!index) missing.push(base);
      if (!index) continue;
      for (const each of missing) {
        const made = await this.#indexes.make(each);
        if (made) yield partOf(made);
      }
      missing = [];
      yield partOf(index);
    }
  }

  isId(text: string): boolean {
    return isRecordNumber(text);
  }

  idOf(delivered: Delivered, place: number): string {
    return numberedId(delivered, place);
  }

  positionBefore(id: string): string {
    return formatPosition(Number(id) - 1);
  }

  async *#readAfter(seq: number, base: number, committed: Committed, toRead: ToRead, { types }: Where) {
    const file = await this.#openParts(base, toRead, committed);
    if (!file) throw positionGoneError(); // deleted by retention
    const { handle, size, stretches } = file;
    try {
      yield* stretches ? commitsIn(stretches, handle, seq, size, types) : commitsAfter(handle, seq, size, types);
    } finally {
      await handle.close();
    }
  }

  async *#inFile(
    base: number,
    { handle, size, isJournal, stretches: indexed }: Opened,
    query: HistorySearch,
    before: number,
  ): AsyncGenerator<Recorded> {
    const needles = needlesOf(query);
    const isRare =
      (query.ip ?? query.vm_id ?? query.hostname ?? query.mac ?? query.about?.ip ?? query.about?.id) !== undefined;
    const chunk = isRare ? CHUNK_TO_SEARCH : CHUNK_TO_READ;
    try {
      const last = Number.isFinite(before) ? await offsetOf(handle, before, size, CHUNK_TO_READ) : size;
      const stretches = indexed ?? (isJournal ? await this.#filters.find(base, handle, size, needles) : WHOLE) ?? WHOLE;
      for (const { from, end } of [...stretches].reverse()) {
        if (from >= last) continue;
        for await (const { seq, event } of recordsBackwards(handle, {
          from,
          end: Math.min(end, last),
          needles,
          chunk,
        })) {
          if (seq < before && matches(query, event)) yield { id: String(seq), event };
        }
      }
    } catch (error) {
      throw ioError(`read the history in ${this.#dir}`, error);
    }
  }

  /** Like {@link #bases}, but lazy: most searches end in the newest file, and never need to list the folder. */
  async *#basesFrom(newest: number): AsyncGenerator<number> {
    yield newest;
    if (newest > 0) yield* await this.#bases(newest - 1);
  }

  /**
   * Returns the base numbers of the files up to `newest`, newest first. It lists the folder twice, because a file that is renamed during a
   * listing may be missing under both names.
   */
  async #bases(newest: number): Promise<number[]> {
    const bases = new Set<number>();
    for (let i = 0; i < 2; i++) {
      const { journals, segments } = await listFolder(this.#dir);
      for (const { seq } of [...journals, ...segments]) if (seq <= newest) bases.add(seq);
    }
    return [...bases].sort((a, b) => b - a);
  }

  /** Opens a file for a search. If it may have been thinned since its byte ranges were found, all of it is read. */
  async #openParts(base: number, { stretches, bytes }: ToRead, committed: Committed): Promise<Opened | undefined> {
    const file = await this.#open(base);
    if (!file) return undefined;
    const { handle, isJournal } = file;
    if (isJournal && base === committed.base) return { handle, size: committed.bytes, isJournal, stretches };
    try {
      const { size } = await handle.stat();
      if (isJournal || !stretches || bytes === size) return { handle, size, isJournal, stretches };
      this.#indexes.forget(base);
      return { handle, size, isJournal, stretches: undefined };
    } catch (error) {
      await handle.close();
      throw error;
    }
  }

  /** Opens a file under its journal name first, because a journal may be renamed to a segment at any time, but never the reverse. */
  async #open(base: number): Promise<{ handle: FileHandle; isJournal: boolean } | undefined> {
    for (const name of [journalName(base), segmentName(base)]) {
      try {
        return { handle: await open(join(this.#dir, name), 'r'), isJournal: name === journalName(base) };
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw ioError(`open ${name}`, error);
      }
    }
    return undefined;
  }
}

function partOf({ from, last_seq, use }: SegmentIndex): PartOfUse {
  return { from, until: formatPosition(last_seq), use };
}

/**
 * Returns needles, such as `"vm_id":"vm-1"`, or undefined if the query offers none. Every line that matches the query contains at
 * least one of them. A field's name cannot occur inside a JSON string, because quotes are escaped there.
 */
function needlesOf(query: HistorySearch): Needle[] | undefined {
  const needles = ownNeedlesOf(query);
  // A move does not name its allocations, and a merge lists the networks that it absorbs in an array.
  const mayMissReshapes = query.withMoves ?? (query.network ?? query.about?.network) !== undefined;
  return needles && mayMissReshapes ? [...needles, needle('type', 'networks_reshaped')] : needles;
}

function ownNeedlesOf({
  ip,
  vm_id,
  hostname,
  mac,
  types,
  network,
  about,
  actor = '',
  request_id,
}: HistorySearch): Needle[] | undefined {
  if (request_id !== undefined) return [needle('request_id', request_id)];
  if (ip !== undefined) return addressNeedles(ip);
  if (vm_id !== undefined) return spellingsOf(vm_id).map((spelling) => needle('vm_id', spelling));
  if (mac !== undefined) return [needle('mac', mac)];
  if (hostname !== undefined) return hostnameNeedles(hostname);
  if (about) {
    return [
      ...(about.ip === undefined ? [] : addressNeedles(about.ip)),
      ...(about.id === undefined ? [] : [needle('id', about.id)]),
      ...(about.network === undefined ? [] : [needle('network', about.network)]),
      ...about.texts.flatMap((text) => [needle('range', text), needle('cidr', text)]),
    ];
  }
  if (types) return types.map((type) => needle('type', type));
  if (network !== undefined) return [needle('network', network)];
  return actor === '' ? undefined : [needle('actor', actor)];
}

const needle = (field: string, text: string) => `"${field}":${JSON.stringify(text)}`;
const addressNeedles = (ip: string) => [needle('ip', ip), '"end_ip":'];
