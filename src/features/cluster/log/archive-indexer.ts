import { Indexer } from '../../../core/store/history-index/history-index.ts';
import { BlockIndex } from '../../../core/store/history-index/block-index.ts';
import type { ArchiveFilter } from './history.ts';
import type { ArchivedUnit } from './load.ts';

/** The parts of an index that grow with its archive. Every release can read an index that lacks them. */
const OPTIONAL_PARTS = ['use', 'places', 'bloom'] as const;
type OptionalPart = (typeof OPTIONAL_PARTS)[number];

/** Builds the search index of an archive while its chunks are written. */
export class ArchiveIndexer {
  readonly #indexer = new Indexer();
  readonly #places = new BlockIndex();

  /** @param chunk the number of the chunk that contains these units */
  add(units: readonly ArchivedUnit[], chunk: number): void {
    for (const [, events] of units) {
      for (const event of events) {
        this.#indexer.add(event);
        this.#places.add(event, chunk);
      }
    }
  }

  /**
   * Returns the index of all chunks as the text of an {@link ArchiveFilter}. Call it once.
   *
   * @param created the time of an archive without events; milliseconds since 1970
   * @param maxBytes the maximum size of the text
   */
  async index(created: number, maxBytes = Infinity) {
    const { from, to, filter, ranges, spans, names, use } = this.#indexer.index(created);
    const about: ArchiveFilter = {
      ranges,
      spans,
      use: Object.fromEntries(use),
      places: this.#places.stored(),
      types: this.#places.storedTypes(),
      parts: true,
      names,
      bloom: await filter.text(),
    };
    return { from, to, text: textWithin(maxBytes, about) };
  }
}

/** Leaves out the largest parts of an index until it fits. Without a part, a search or a report reads more chunks, but finds the same. */
function textWithin(maxBytes: number, about: ArchiveFilter): string {
  let text = JSON.stringify(about);
  if (Buffer.byteLength(text) <= maxBytes) return text;
  const sizeOf = (part: OptionalPart) => JSON.stringify(about[part]).length;
  const kept: Record<string, unknown> = { ...about };
  for (const part of OPTIONAL_PARTS.toSorted((a, b) => sizeOf(b) - sizeOf(a))) {
    kept[part] = part === 'bloom' ? '' : undefined;
    text = JSON.stringify(kept);
    if (Buffer.byteLength(text) <= maxBytes) break;
  }
  return text;
}
