import type { DomainEvent } from '../../reducers.ts';
import type { Where } from '../../history.ts';
import type { BlockIndex } from '../../history-index/block-index.ts';

/** Bytes of a block of {@link BlockIndex}: few, because they are read with an event; but a busy network has a number for each block. */
const BLOCK = 16 * 1024;

/** Consecutive bytes of a file. Commits that matter are in one as a whole; others may be cut off at its ends. */
export interface ByteRange {
  readonly from: number;
  readonly end: number;
}

/** Notes where the commit of an event is, which is read as a whole. @param end the offset behind it */
export function addEvent(places: BlockIndex, event: DomainEvent, from: number, end: number): void {
  places.add(event, Math.floor(from / BLOCK), Math.floor((end - 1) / BLOCK));
}

/**
 * What has to be read of a file for some networks, in its order; undefined: all of it. The last one may end behind the file.
 *
 * @param to as in {@link BlockIndex.find}
 */
export function byteRangesOf(
  places: BlockIndex | undefined,
  where: Where,
  to?: number,
): readonly ByteRange[] | undefined {
  const blocks = places?.find(where, to);
  if (!blocks) return undefined;
  const stretches: ByteRange[] = [];
  for (const block of blocks) {
    const [from, end] = [block * BLOCK, (block + 1) * BLOCK];
    const last = stretches.at(-1);
    if (last?.end === from) stretches[stretches.length - 1] = { from: last.from, end };
    else stretches.push({ from, end });
  }
  return stretches;
}
