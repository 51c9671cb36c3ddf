import { TimeSlicer } from '../../../base/timing/time-slicer.ts';

/** The position of an entry in a sorted list: the value to sort by, and a unique ID. An empty value comes last in both directions. */
export type SortKey = readonly [value: string | number, id: string];

export type SortDirection = 'ascending' | 'descending';

export interface Keyed<Entry> {
  readonly key: SortKey;
  readonly entry: Entry;
}

export interface SortedPage {
  /** Only entries after this one. */
  readonly after?: SortKey | undefined;
  /** How many entries the caller is likely to read. */
  readonly limit?: number | undefined;
}

/** The maximum number of entries that one pass over the list selects. */
const MOST = 10_000;
/** How many sorted entries the caller gets in one turn of the event loop. */
const SLICE = 250;

/**
 * Sorts a list of any length without holding it in memory: each pass over the list finds the next entries. A page continues after
 * a key rather than at an index, so changes between two pages neither repeat nor skip the entries that stay.
 *
 * @param list all entries, in slices between which other requests are served
 */
export async function* sortList<Entry>(
  list: () => AsyncIterable<readonly Keyed<Entry>[]>,
  direction: SortDirection,
  { after, limit = MOST }: SortedPage,
  slicer = new TimeSlicer(),
): AsyncGenerator<Keyed<Entry>[]> {
  const compare = comparerFor(direction);
  const count = Math.min(limit, MOST) + 1; // one more shows that there is a next page
  const firstOf = async (entries: readonly Keyed<Entry>[]) =>
    (await slicer.sort(entries, (a, b) => compare(a.key, b.key))).slice(0, count);

  for (let last = after; ;) {
    let found: Keyed<Entry>[] = [];
    let bound: SortKey | undefined; // only keys before this bound can be among the first `count`
    for await (const slice of list()) {
      for (const keyed of slice) {
        const { key } = keyed;
        if ((!last || compare(key, last) > 0) && (!bound || compare(key, bound) < 0)) found.push(keyed);
      }
      if (found.length < 2 * count) continue;
      found = await firstOf(found);
      bound = found.at(-1)?.key;
    }
    found = await firstOf(found);

    for (let start = 0; start < found.length; start += SLICE) {
      if (start > 0) await slicer.pause();
      yield found.slice(start, start + SLICE);
    }

    if (found.length < count) return;
    last = found.at(-1)?.key;
  }
}

/** Returns a comparator that sorts numbers inside texts numerically: `web-9` comes before `web-10`. */
export function comparerFor(direction: SortDirection): (a: SortKey, b: SortKey) => number {
  const sign = direction === 'ascending' ? 1 : -1;
  const collator = new Intl.Collator('en', { numeric: true });
  return ([a, aId], [b, bId]) => {
    if ((a === '') !== (b === '')) return a === '' ? 1 : -1;
    const order =
      a === b ? 0 : typeof a === 'number' && typeof b === 'number' ? a - b : collator.compare(String(a), String(b));
    return sign * (order || Number(aId > bId) - Number(aId < bId));
  };
}

/** Encodes a key as ASCII, for use in a cursor. */
export function formatSortKey(key: SortKey): string {
  return encodeURIComponent(JSON.stringify(key));
}

/** Undefined if the text is not from {@link formatSortKey}. */
export function parseSortKey(text: string): SortKey | undefined {
  try {
    const [value, id] = JSON.parse(decodeURIComponent(text)) as unknown[];
    return (typeof value === 'string' || typeof value === 'number') && typeof id === 'string' ? [value, id] : undefined;
  } catch {
    return undefined;
  }
}
