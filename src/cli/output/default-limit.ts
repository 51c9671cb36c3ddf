import type { Output } from './output.ts';
import type { ListLayout } from './table.ts';

/** The number of entries that are shown without --limit. */
const DEFAULT_ENTRIES = 100;

/**
 * Prints the newest entries of a long record, and warns if the default limit has cut the list.
 *
 * @param limit the value of --limit
 * @param load yields at most so many entries, newest first
 */
export async function listNewest<T>(
  out: Output,
  layout: ListLayout<T>,
  limit: number | undefined,
  load: (limit: number) => AsyncIterable<T>,
): Promise<void> {
  if (limit !== undefined) return out.list(load(limit), layout);

  const entries = await Array.fromAsync(load(DEFAULT_ENTRIES + 1));
  await out.list(entries.slice(0, DEFAULT_ENTRIES), layout);
  if (entries.length > DEFAULT_ENTRIES) {
    out.warn(`Only the newest ${DEFAULT_ENTRIES} entries are shown: use --limit to see more`);
  }
}
