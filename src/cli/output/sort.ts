import { parseAddress } from '../../net/address.ts';

/** Rows are pruned when there are this many times the limit. */
const PRUNE = 4;

/**
 * The items in the order of a text: addresses by value, everything else as people count (`vm-2` before `vm-10`). Items without a
 * text come last in both directions: the first to expire are not those that never do.
 *
 * @param textOf undefined: keeps the order of the items, which may be reversed
 * @param limit keeps only the first ones in memory; `Infinity` for all
 */
export async function sorted<T>(
  items: AsyncIterable<T> | Iterable<T>,
  textOf: ((item: T) => string) | undefined,
  { isReverse, limit }: { readonly isReverse: boolean; readonly limit: number },
): Promise<T[]> {
  if (!textOf) {
    const all: T[] = [];
    for await (const item of items) all.push(item);
    return (isReverse ? all.reverse() : all).slice(0, limit);
  }
  const { compare } = new Intl.Collator('en', { numeric: true });
  const sign = isReverse ? -1 : 1;
  let rows: { readonly item: T; readonly text: string; readonly value: bigint | undefined }[] = [];
  const prune = () => {
    rows.sort(
      (a, b) =>
        Number(a.text === '') - Number(b.text === '') || sign * (byValue(a.value, b.value) ?? compare(a.text, b.text)),
    );
    rows = rows.slice(0, limit);
  };
  for await (const item of items) {
    const text = textOf(item);
    rows.push({ item, text, value: valueOf(text) });
    if (rows.length >= PRUNE * Math.max(limit, 1000)) prune();
  }
  prune();
  return rows.map(({ item }) => item);
}

/** Of an address, or of the first address of a range or CIDR. IPv6 networks have larger values than all of IPv4. */
function valueOf(text: string): bigint | undefined {
  return parseAddress(text.replace(/[-/].*$/, ''))?.value;
}

function byValue(a: bigint | undefined, b: bigint | undefined): number | undefined {
  return a === undefined || b === undefined ? undefined : a < b ? -1 : a > b ? 1 : 0;
}
