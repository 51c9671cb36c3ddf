import { join } from 'node:path';
import { mayBeOfTime, mayHold } from '../../history-index/history-index.ts';
import { blockIndexCache } from '../../history-index/block-index-cache.ts';
import { type BlockIndex, selectsBlocks } from '../../history-index/block-index.ts';
import type { HistorySearch } from '../../history.ts';
import { journalName, listFolder, type Numbered, segmentName } from '../folder.ts';
import { indexOf, readIndex, readIndexHead, type SegmentIndex } from './index-file.ts';
import { type ByteRange, byteRangesOf } from './byte-ranges.ts';

/** The part of the current journal that searches may read: its first `bytes` bytes, which are durable and indexed. */
export interface Committed {
  readonly base: number;
  readonly bytes: number;
  /** The block indexes of this journal and of the previous one, which may have no index file yet, keyed by base number. */
  readonly places: ReadonlyMap<number, BlockIndex>;
}

/** The parts of a file that a search must read. */
export interface ToRead {
  /** The byte ranges to read, or undefined for the whole file. */
  readonly stretches?: readonly ByteRange[];
  /** The number of the file's last record. It is set only if parts of the file are skipped and a newer file follows. */
  readonly last_seq?: number;
  /** The size of the file to which the byte ranges apply, if they come from the index of a finished file. */
  readonly bytes?: number;
}

/** Loads and caches the indexes of a data folder's files, so that a search reads little more than its results. */
export class Indexes {
  readonly #dir: string;
  readonly #known = blockIndexCache<Pick<SegmentIndex, 'from' | 'to' | 'last_seq' | 'places' | 'bytes'>>();

  constructor(dir: string) {
    this.#dir = dir;
  }

  /** Reads the index of the file with this base number. Returns undefined if the index is missing or damaged. */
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

  /** Drops a file's index from the cache. Call it when the file has been replaced. */
  forget(base: number): void {
    this.#known.delete(base);
  }

  /** Builds a file's index in memory, without writing it. Returns undefined if the file is gone. */
  async make(base: number): Promise<SegmentIndex | undefined> {
    const { journals, segments } = await listFolder(this.#dir);
    const file = [...segments, ...journals].find(({ seq }) => seq === base);
    return file && indexOf(file);
  }

  async toRead(base: number, query: HistorySearch, { base: newest, places }: Committed): Promise<ToRead> {
    const { after: _, ...narrowing } = query;
    if (Object.keys(narrowing).length === 0) return {};
    const isForFew = selectsBlocks(query);
    let known = isForFew ? this.#known.get(base) : undefined;
    if (!known && base !== newest) {
      const isUnknown = !places.has(base); // an earlier process began this journal
      const whole = isForFew
        ? ((await this.of(base)) ?? (isUnknown ? await this.make(base).catch(() => undefined) : undefined))
        : undefined;
      known = whole && withoutFilter(whole);
      if (known && whole?.names) this.#known.set(base, known); // the index of an earlier release is about to be replaced
      const index = isForFew ? whole : await this.#read(base, readIndexHead);
      if (index && !mayHold(index, query)) return { stretches: [], last_seq: index.last_seq };
    }
    if (known && !mayBeOfTime(known, query)) return { stretches: [], last_seq: known.last_seq };
    const stretches = byteRangesOf(known?.places ?? places.get(base), query, known?.to);
    if (!stretches) return {};
    return {
      stretches,
      ...(base !== newest && { last_seq: known?.last_seq ?? newest }),
      ...(known && { bytes: known.bytes }),
    };
  }
}

function withoutFilter({ from, to, last_seq, places, bytes }: SegmentIndex) {
  return { from, to, last_seq, places, bytes };
}
