import { LRUCache } from 'lru-cache';
import type { BlockIndex } from './block-index.ts';

/** The maximum total {@link BlockIndex.size} of the cached indexes. At eight bytes per number, this is 8 MiB. */
const MAX_ENTRIES = 1 << 20;

/**
 * Creates a cache of the block indexes of finished parts of the history, by the parts' numbers. Without it, a search for a few networks
 * would slow down as the number of parts grows, which depends on the activity in all other networks.
 */
export function blockIndexCache<T extends { readonly places: BlockIndex }>(): LRUCache<number, T> {
  return new LRUCache({ maxSize: MAX_ENTRIES, sizeCalculation: ({ places }) => 1 + places.size });
}
