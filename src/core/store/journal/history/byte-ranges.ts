import type { DomainEvent } from '../../reducers.ts';
import type { HistorySearch } from '../../history.ts';
import type { BlockIndex } from '../../history-index/block-index.ts';

/**
 * The size of a block of {@link BlockIndex}, in bytes. Smaller blocks mean less to read for each event, but a larger index, because a busy
 * network stores a number for every block.
 */
const BLOCK = 16 * 1024;

/** A range of bytes in a file. Matching commits lie entirely inside a range; other commits may be cut off at its ends. */
export interface ByteRange {
  readonly from: number;
  readonly end: number;
}

/** Indexes an event under the byte range of its whole commit, because commits are read whole. @param end the offset after the commit */
export function addEvent(places: BlockIndex, event: DomainEvent, from: number, end: number): void {
  places.add(event, Math.floor(from / BLOCK), Math.floor((end - 1) / BLOCK));
}

/**
 * Returns the byte ranges to read for a search, in file order, or undefined if the whole file must be read. The last range may
 * extend past the end of the file.
 *
 * @param to as in {@link BlockIndex.find}
 */
export function byteRangesOf(
  places: BlockIndex | undefined,
  query: HistorySearch,
  to?: number,
): readonly ByteRange[] | undefined {
  const blocks = places?.find(query, to);
  if (!blocks) return undefined;
  const stretches: ByteRange[] = [];
  for (const block of blocks) {
    const from = block * BLOCK;
    const end = (block + 1) * BLOCK;
    const last = stretches.at(-1);
    if (last?.end === from) stretches[stretches.length - 1] = { from: last.from, end };
    else stretches.push({ from, end });
  }
  return stretches;
}
