import { TopK } from '../../collections/top-k.ts';

/** The place of an entry in a sorted list: its value, and a text that no other entry has. An empty value comes last in both orders. */
export type SortKey = readonly [value: string | number, id: string];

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

/** Entries that are sorted at once; that takes some milliseconds. */
const MOST = 10_000;

/**
 * Sorts a list of any length without holding it in memory: each pass over the list finds the next entries. A page continues after
 * a key rather than at an index, so changes between two pages neither repeat nor skip the entries that stay.
 *
 * @param list all entries, in slices between which other requests are served
 */
export async function* sortList<Entry>(
  list: () => AsyncIterable<readonly Keyed<Entry>[]>,
  direction: 'ascending' | 'descending',
  { after, limit = MOST }: SortedPage,
): AsyncGenerator<Keyed<Entry>[]> {
  const compare = comparerFor(direction === 'ascending' ? 1 : -1);
  const count = Math.min(limit, MOST) + 1; // one more shows that there is a next page
  for (let last = after; ;) {
    const first = new TopK<SortKey, Keyed<Entry>>(count, compare);
    for await (const slice of list()) {
      for (const keyed of slice) if (!last || compare(keyed.key, last) > 0) first.add(keyed.key, keyed);
    }
    const found = first.sorted();
    yield found;
    if (found.length < count) return;
    last = found.at(-1)?.key;
  }
}

/** Numbers in texts count as such: `web-9` comes before `web-10`. */
function comparerFor(sign: number): (a: SortKey, b: SortKey) => number {
  const collator = new Intl.Collator('en', { numeric: true });
  return ([a, aId], [b, bId]) => {
    if ((a === '') !== (b === '')) return a === '' ? 1 : -1;
    const order =
      a === b ? 0 : typeof a === 'number' && typeof b === 'number' ? a - b : collator.compare(String(a), String(b));
    return sign * (order || Number(aId > bId) - Number(aId < bId));
  };
}

/** A key in ASCII, for a cursor. */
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
