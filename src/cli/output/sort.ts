import { parseAddress } from '../../base/net/address.ts';

/** While rows arrive, the buffer is cut back to the limit once it holds this multiple of the limit (or of 1,000, if that is more). */
const PRUNE = 4;

/**
 * Sorts items by a text: addresses by value, and everything else in natural order (`vm-2` before `vm-10`). Items with an empty text come
 * last in both directions, so that sorting by expiry does not begin with the allocations that never expire.
 *
 * @param textOf returns the sort key; if it is undefined, the items keep their order, which `isReverse` may reverse
 *
 * @param limit the number of items to return, which also bounds the memory for a sort; `Infinity` for all
 */
export async function sorted<T>(
  items: AsyncIterable<T> | Iterable<T>,
  textOf: ((item: T) => string) | undefined,
  { isReverse, limit }: { readonly isReverse: boolean; readonly limit: number },
): Promise<T[]> {
  if (!textOf) {
    const all = await Array.fromAsync(items);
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

/** Returns the numeric value of an address, or of the first address of a range or CIDR. In practice, IPv6 sorts after all of IPv4. */
function valueOf(text: string): bigint | undefined {
  return parseAddress(text.replace(/[-/].*$/, ''))?.value;
}

function byValue(a: bigint | undefined, b: bigint | undefined): number | undefined {
  return a === undefined || b === undefined ? undefined : a < b ? -1 : a > b ? 1 : 0;
}
