import { join } from 'node:path';
import { mayBeOfTime, mayHold } from '../../history-index/history-index.ts';
import { BlockIndexCache } from '../../history-index/block-index-cache.ts';
import type { BlockIndex } from '../../history-index/block-index.ts';
import type { HistoryQuery } from '../../history.ts';
import { journalName, listFolder, type Numbered, segmentName } from '../folder.ts';
import { indexOf, readIndex, readIndexHead, type SegmentIndex } from './index-file.ts';
import { type ByteRange, byteRangesOf } from './byte-ranges.ts';

/** How much of the current journal is committed: the records after it are not acknowledged yet. */
export interface Committed {
  readonly base: number;
  readonly bytes: number;
  /** Of this journal, and of the one before it, which may not have an index yet; by their bases. */
  readonly places: ReadonlyMap<number, BlockIndex>;
}

/** What a search reads of a file. */
export interface ToRead {
  /** Undefined: all of it. */
  readonly stretches?: readonly ByteRange[];
  /** Number of the last record in the file, if not all of it is read; undefined: none follows. */
  readonly last_seq?: number;
}

/** Knows what the files of a data folder are about, so that a search reads little else than what it finds. */
export class Indexes {
  readonly #dir: string;
  readonly #known = new BlockIndexCache<Pick<SegmentIndex, 'from' | 'to' | 'last_seq' | 'places'>>();

  constructor(dir: string) {
    this.#dir = dir;
  }

  /** The index of a file; undefined: it has none, or a damaged one. */
  of(base: number): Promise<SegmentIndex | undefined> {
    return this.#read(base, readIndex);
  }

  async #read<T>(base: number, read: (dir: string, file: Numbered) => Promise<T | undefined>): Promise<T | undefined> {
    for (const name of [journalName(base), segmentName(base)]) {
      const index = await read(this.#dir, { name, path: join(this.#dir, name), seq: base });
      if (index) return index;
    }
    return undefined;
  }

  /** Makes the index of a file that has none yet, without writing it; undefined: the file is gone. */
  async make(base: number): Promise<SegmentIndex | undefined> {
    const { journals, segments } = await listFolder(this.#dir);
    const file = [...segments, ...journals].find(({ seq }) => seq === base);
    return file && indexOf(file);
  }

  async toRead(base: number, query: HistoryQuery, { base: newest, places }: Committed): Promise<ToRead> {
    const { after: _, ...narrowing } = query;
    if (Object.keys(narrowing).length === 0) return {};
    const isForFew = (query.network ?? query.within) !== undefined;
    let known = isForFew ? this.#known.get(base) : undefined;
    if (!known && base !== newest) {
      const isUnknown = !places.has(base); // an earlier process began it
      const whole = isForFew
        ? ((await this.of(base)) ?? (isUnknown ? await this.make(base).catch(() => undefined) : undefined))
        : undefined;
      if (whole) this.#known.add(base, (known = withoutFilter(whole)));
      const index = isForFew ? whole : await this.#read(base, readIndexHead);
      if (index && !mayHold(index, query)) return { stretches: [], last_seq: index.last_seq };
    }
    if (known && !mayBeOfTime(known, query)) return { stretches: [], last_seq: known.last_seq };
    const stretches = byteRangesOf(known?.places ?? places.get(base), query, known?.to);
    if (!stretches) return {};
    return { stretches, ...(base !== newest && { last_seq: known?.last_seq ?? newest }) };
  }
}

function withoutFilter({ from, to, last_seq, places }: SegmentIndex) {
  return { from, to, last_seq, places };
}
