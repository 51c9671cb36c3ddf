import { Indexer } from '../history-index/history-index.ts';
import { BlockIndex } from '../history-index/block-index.ts';
import type { ArchiveFilter } from './history.ts';
import type { ArchivedUnit } from './load.ts';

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

  /** The index of all chunks. Call it once. @param created the time of an archive without events; milliseconds since 1970 */
  async index(created: number) {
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
    return { from, to, about };
  }
}
