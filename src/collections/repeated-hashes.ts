/** 16 MiB, which is enough for 8 million hashes. With more, the filter excludes less. */
const MAX_WORDS = 2 ** 22;
/** Lists that are looked at in one step. */
const STEP = 32;
/** If more than one list in so many has been replaced, it is faster to begin anew. */
const REPLACED = 4;
/** Repeated hashes that are remembered for the next search. With more, it begins anew. */
const MAX_REPEATED = 10_000;
/** Hashes that are looked at in the time in which a suspect is counted, or a list is found. */
const COUNTED = 16;
const TAKEN = -1;

/** Hashes of 64 bits, each as two words. A list never changes: another one replaces it. */
export type HashList = Int32Array;

export interface Repeated {
  /** The hashes that occur more than once, as {@link keyAt} returns them. */
  readonly keys: ReadonlySet<number>;
  /** The lists that have one of them. */
  readonly lists: ReadonlySet<HashList>;
}

/** Between the steps of a search: the work done, in hashes that are looked at. */
type Steps<Result> = Generator<number, Result, void>;

/**
 * Finds the hashes that occur more than once in lists of some hundreds each, without the 50 MB that a Map of a million takes. It
 * first finds a few suspects, and then counts only these in one pass. Suspects are
 *
 *     at first     the hashes that a Bloom filter has seen before
 *     later        those that were repeated in the previous search, and those that new lists have and replaced ones had not
 */
export class RepeatedHashes {
  #previous: { readonly all: ReadonlySet<HashList>; readonly repeated: Repeated } | undefined;

  /** Searches may take turns, and each may stop at any step. @param lists each at most once */
  *find(lists: readonly HashList[]): Steps<Repeated> {
    const [previous, all] = [this.#previous, new Set<HashList>()];
    const added = yield* select(lists, (list) => {
      all.add(list);
      return !previous?.all.has(list);
    });
    const removed = yield* select(previous?.all ?? [], (list) => !all.has(list));
    let repeated: Repeated;
    if (previous && isMostlyKnown(Math.max(added.length, removed.length), lists.length)) {
      const fresh = yield* findNew(added, removed);
      const { keys, lists: known } = previous.repeated;
      const searched = fresh.length > 0 ? lists : [...added, ...[...known].filter((list) => all.has(list))];
      repeated = yield* countSuspects([...keys, ...fresh], searched);
    } else repeated = yield* countSuspects(yield* findSeen(lists), lists);
    this.#previous = repeated.keys.size <= MAX_REPEATED ? { all, repeated } : undefined;
    return repeated;
  }
}

/** Whether a search can build on the previous one if so many of its lists are new. */
export function isMostlyKnown(replaced: number, lists: number): boolean {
  return replaced * REPLACED <= lists;
}

/** 52 bits of the hash that begins at an index, as one number. */
export function keyAt(list: HashList, at: number): number {
  return ((list[at + 1] as number) >>> 12) * 2 ** 32 + ((list[at] as number) >>> 0);
}

/** The keys that occur again, and one in 300 of the others. */
function* findSeen(lists: readonly HashList[]): Steps<number[]> {
  const filter = makeFilter(countOf(lists) / 2);
  const mask = filter.length - 1;
  const keys: number[] = [];
  yield* visit(lists, (list) => {
    for (let at = 0; at < list.length; at += 2) {
      const word = (list[at] as number) & mask;
      const bits = bitsOf(list[at + 1] as number);
      if (((filter[word] as number) & bits) === bits) keys.push(keyAt(list, at));
      (filter[word] as number) |= bits;
    }
  });
  return keys;
}

/** The keys that some lists have more often than those that they replace. */
function* findNew(added: readonly HashList[], removed: readonly HashList[]): Steps<number[]> {
  // Open addressing. A slot has a key plus 1, so that 0 is an empty one.
  const slots = new Float64Array(powerOfTwoAbove(2 * countOf(removed)));
  const mask = slots.length - 1;
  const slotOf = (hash: number, content: number) => {
    let slot = hash & mask;
    while (slots[slot] !== 0 && slots[slot] !== content) slot = (slot + 1) & mask;
    return slot;
  };
  const keys: number[] = [];
  yield* visit(removed, (list) => {
    for (let at = 0; at < list.length; at += 2) {
      const content = keyAt(list, at) + 1;
      slots[slotOf(list[at] as number, content)] = content;
    }
  });
  yield* visit(added, (list) => {
    for (let at = 0; at < list.length; at += 2) {
      const key = keyAt(list, at);
      const slot = slotOf(list[at] as number, key + 1);
      if (slots[slot] === 0) keys.push(key);
      else slots[slot] = TAKEN;
    }
  });
  return keys;
}

/** @param suspects every key that is repeated, and others */
function* countSuspects(suspects: readonly number[], lists: readonly HashList[]): Steps<Repeated> {
  const filter = makeFilter(2 * suspects.length);
  const mask = filter.length - 1;
  for (const key of suspects) (filter[key & mask] as number) |= bitsOf((key / 2 ** 32) << 12);
  const firstLists = new Map<number, HashList>();
  const repeated = { keys: new Set<number>(), lists: new Set<HashList>() };
  let counted = 0;
  const count = (key: number, list: HashList) => {
    counted++;
    const first = firstLists.get(key);
    if (first) {
      repeated.keys.add(key);
      repeated.lists.add(first).add(list);
    } else firstLists.set(key, list);
  };
  const countIn = (list: HashList) => {
    for (let at = indexIn(filter, list, 0); at >= 0; at = indexIn(filter, list, at + 2)) count(keyAt(list, at), list);
  };
  for (const seen of visit(lists, countIn)) {
    yield seen + COUNTED * counted;
    counted = 0;
  }
  return repeated;
}

/** Where the next hash begins that a filter seems to have; -1: there is none. */
function indexIn(filter: Int32Array, list: HashList, from: number): number {
  const mask = filter.length - 1;
  for (let at = from; at < list.length; at += 2) {
    const bits = bitsOf(list[at + 1] as number);
    if (((filter[(list[at] as number) & mask] as number) & bits) === bits) return at;
  }
  return -1;
}

function* select(lists: Iterable<HashList>, isKept: (list: HashList) => boolean): Steps<HashList[]> {
  const kept: HashList[] = [];
  for (const list of lists) {
    if (isKept(list)) kept.push(list);
    yield COUNTED;
  }
  return kept;
}

function* visit(lists: readonly HashList[], visitor: (list: HashList) => void): Steps<void> {
  for (let at = 0; at < lists.length; at += STEP) {
    const some = lists.slice(at, at + STEP);
    some.forEach(visitor);
    yield countOf(some) + COUNTED * some.length;
  }
}

function countOf(lists: readonly HashList[]): number {
  return lists.reduce((sum, { length }) => sum + length / 2, 0);
}

/** A Bloom filter with all three bits of a hash in one word, so that a test reads memory once (Putze, Sanders, Singler, 2007). */
function makeFilter(words: number): Int32Array {
  return new Int32Array(Math.min(MAX_WORDS, powerOfTwoAbove(words)));
}

function bitsOf(high: number): number {
  return (1 << (high >>> 27)) | (1 << (high >>> 22)) | (1 << (high >>> 17));
}

function powerOfTwoAbove(value: number): number {
  return 2 ** (32 - Math.clz32(value));
}
