import type { FileHandle } from 'node:fs/promises';
import { LRUCache } from 'lru-cache';
import { Bloom } from '../../history-index/bloom.ts';
import type { ByteRange } from './byte-ranges.ts';
import type { Needle } from './file.ts';

/** The size of a part, in bytes. Making its filter takes about a millisecond. */
const PART = 1 << 18;
const FILTER_BYTES = PART / 64;
/** A folder has two journals, and a third during a compaction. */
const MAX_JOURNALS = 4;
/** The needles that the filters have: those of a search for a VM or an address. Only plain ASCII is the same in the file's bytes. */
const FILTERED = /"(?:vm_id|ip)":"[ !#-[\]-~]*"|"end_ip":|"type":"networks_reshaped"/;

interface Part extends ByteRange {
  readonly filter: Bloom;
}

/**
 * Lets a search for a VM or an address skip most of a journal, which grows with the site. Each part of the file has a Bloom filter. A search
 * makes the missing ones, so that they cost a commit and a start nothing.
 */
export class NeedleFilters {
  readonly #journals = new LRUCache<number, Part[]>({ max: MAX_JOURNALS });

  /**
   * Returns the byte ranges that may contain a needle, or undefined if the whole file must be read.
   *
   * @param size how much of the journal is committed, and so never changes
   */
  async find(
    base: number,
    handle: FileHandle,
    size: number,
    needles: readonly Needle[] | undefined,
  ): Promise<ByteRange[] | undefined> {
    if (!needles?.every(isFiltered)) return undefined;

    const parts = this.#journals.get(base) ?? [];
    this.#journals.set(base, parts);
    await extend(parts, handle, size);

    const found = parts.filter(({ filter }) => needles.some((needle) => filter.mayHold('', needle)));
    return [...found, { from: endOf(parts), end: size }];
  }
}

function isFiltered(needle: Needle): needle is string {
  return typeof needle === 'string' && needle.match(FILTERED)?.[0] === needle;
}

/** Adds parts, each of whole lines, until less than a part is left or a line is longer than one. */
async function extend(parts: Part[], handle: FileHandle, size: number): Promise<void> {
  const buffer = Buffer.allocUnsafe(PART);
  for (let from = endOf(parts); from + PART <= size; from = endOf(parts)) {
    const { bytesRead } = await handle.read(buffer, 0, PART, from);
    if (from !== endOf(parts)) continue; // another search has added this part meanwhile

    const text = buffer.toString('latin1', 0, bytesRead);
    const length = text.lastIndexOf('\n') + 1;
    if (length === 0) return;

    const filter = new Bloom(new Uint8Array(FILTER_BYTES));
    for (const needle of text.match(new RegExp(FILTERED, 'g')) ?? []) filter.add('', needle);
    parts.push({ from, end: from + length, filter });
  }
}

function endOf(parts: readonly Part[]): number {
  return parts.at(-1)?.end ?? 0;
}
