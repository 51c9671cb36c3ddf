/**
 * Finds by binary search the index of the first entry that passes a test, or the length of the list if none does. All entries that fail
 * the test must come before those that pass it.
 */
export function bisect<T>(list: readonly T[], test: (entry: T) => boolean): number {
  let low = 0;
  let high = list.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (test(list[middle] as T)) high = middle;
    else low = middle + 1;
  }
  return low;
}
