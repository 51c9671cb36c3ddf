import type { ListingBlock, ListingId } from './events.ts';

/** The maximum length of one event's list, in characters of JSON, so that no event delays other requests or is too large for etcd. */
const PART_LENGTH = 32 * 1024;

/** Splits a list into parts that each fit into one event. An oversized item gets its own part. @param most the limit in characters */
export function* splitForEvents<T>(items: Iterable<T>, most = PART_LENGTH): Generator<T[]> {
  let part: T[] = [];
  let length = 0;
  for (const item of items) {
    const more = JSON.stringify(item).length + 1;
    if (length + more > most && part.length > 0) {
      yield part;
      part = [];
      length = 0;
    }
    part.push(item);
    length += more;
  }
  if (part.length > 0) yield part;
}

/** Encodes exactly these listings as a small number of blocks. The result does not depend on the order of the input. */
export function* encodeListings(listings: Iterable<ListingId>): Generator<ListingBlock> {
  const locations = groupsOf(listings, ({ account, region }) => `${account}\0${region}`).map((group) => {
    return { ...group[0], kinds: group.map(({ kind }) => kind).sort() };
  });
  const accounts = groupsOf(locations, ({ account, kinds }) => `${account}\0${kinds.join()}`).map((group) => {
    return { ...group[0], regions: group.map(({ region }) => region) };
  });
  for (const group of groupsOf(accounts, ({ regions, kinds }) => JSON.stringify([regions, kinds]))) {
    for (const regions of splitForEvents(group[0].regions)) {
      for (const some of splitForEvents(group.map(({ account }) => account))) {
        yield { accounts: some, regions, kinds: group[0].kinds };
      }
    }
  }
}

/** Groups items by key, and returns the groups sorted by key. */
export function groupsOf<T>(items: Iterable<T>, keyOf: (item: T) => string): [T, ...T[]][] {
  const groups = new Map<string, [T, ...T[]]>();
  for (const item of items) {
    const key = keyOf(item);
    const group = groups.get(key);
    if (group) group.push(item);
    else groups.set(key, [item]);
  }
  return inOrder(groups);
}

/** The values of a map in the order of their keys. */
export function inOrder<T>(map: ReadonlyMap<string, T>): T[] {
  return [...map.keys()].sort().map((key) => map.get(key) as T);
}
