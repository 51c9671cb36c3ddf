/** The maximum size of a Bloom filter or a hash table: 16 MiB. */
const MAX_WORDS = 2 ** 22;
/** How many hashes fill half of the largest table. A search of more hashes takes several passes. */
const HASHES_IN_PASS = MAX_WORDS / 4;
/** The number of lists processed in one step. */
const STEP = 32;
/** If more than one in this many lists has been replaced, a search from scratch is faster than an incremental search. */
const REPLACED = 4;
/** The maximum number of repeated hashes to remember. If a search finds more, the next search starts from scratch. */
const MAX_REPEATED = 10_000;
/** The cost of counting one suspect or looking up one list, as a multiple of the cost of scanning one hash. */
const COUNTED = 16;
const TAKEN = -1;

/** The words of an entry in a {@link HashList}. */
export const ENTRY_WORDS = 3;

/**
 * A list of entries: two words of a 64-bit hash, and one that stands for its owner. A list is immutable: to change it, replace it with a
 * new list.
 */
export type HashList = Int32Array;

export interface Repeated {
  /** The hashes that have several owners, as {@link keyAt} returns them. */
  readonly keys: ReadonlySet<number>;
  /** The lists that contain a repeated hash. */
  readonly lists: ReadonlySet<HashList>;
}

/** A search that can be paused. Each step yields the work it has done, measured in hashes scanned. */
type Steps<Result> = Generator<number, Result, void>;

/**
 * Finds the hashes that have several owners in lists of a few hundred hashes each, without the 50 MB that a Map of a million hashes
 * takes. It first finds a few candidates, called suspects, and then counts only those in one pass. The suspects are:
 *
 * - in a search from scratch, the hashes that a compact table has already seen with another owner;
 * - in an incremental search, the hashes that were repeated last time, and those that are in the new lists but not in the replaced lists.
 */
export class RepeatedHashes {
  #previous: { readonly all: ReadonlySet<HashList>; readonly repeated: Repeated } | undefined;

  /** Several searches may be interleaved, and each may be abandoned at any step. @param lists must not contain the same list twice */
  *find(lists: readonly HashList[]): Steps<Repeated> {
    const previous = this.#previous;
    const all = new Set<HashList>();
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
    } else {
      repeated = yield* countSuspects(yield* findSeen(lists), lists);
    }
    this.#previous = repeated.keys.size <= MAX_REPEATED ? { all, repeated } : undefined;
    return repeated;
  }
}

/** Whether few enough lists have been replaced for a search to reuse the previous result. */
export function isMostlyKnown(replaced: number, lists: number): boolean {
  return replaced * REPLACED <= lists;
}

/** Returns the key of the hash at index `at`: 52 of its 64 bits, so that it fits into one number. */
export function keyAt(list: HashList, at: number): number {
  return ((list[at + 1] as number) >>> 12) * 2 ** 32 + ((list[at] as number) >>> 0);
}

function ownerAt(list: HashList, at: number): number {
  return list[at + 2] as number;
}

/** Returns every key that has several owners, and rarely another. */
function* findSeen(lists: readonly HashList[]): Steps<number[]> {
  const count = countOf(lists);
  const passes = Math.ceil(count / HASHES_IN_PASS);
  // This hash table uses open addressing. A slot has the key's upper word, which is made odd so that 0 means empty, and its first owner.
  const table = makeWords(4 * count);
  const mask = table.length - 2;
  const keys: number[] = [];

  for (let pass = 0; pass < passes; pass++) {
    if (pass > 0) table.fill(0);
    yield* visit(lists, (list) => {
      for (let at = 0; at < list.length; at += ENTRY_WORDS) {
        const high = (list[at + 1] as number) | 1;
        if ((high >>> 1) % passes !== pass) continue;

        let slot = (list[at] as number) & mask;
        while (table[slot] !== 0 && table[slot] !== high) slot = (slot + 2) & mask;
        if (table[slot] === 0) {
          table[slot] = high;
          table[slot + 1] = ownerAt(list, at);
        } else if (table[slot + 1] !== ownerAt(list, at)) {
          keys.push(keyAt(list, at));
        }
      }
    });
  }
  return keys;
}

/** Returns the keys of the entries that occur more often in the added lists than in the removed lists. */
function* findNew(added: readonly HashList[], removed: readonly HashList[]): Steps<number[]> {
  // This hash table uses open addressing. A slot stores a mix of the key and the owner, plus 1, so that 0 means empty.
  const slots = new Float64Array(powerOfTwoAbove(2 * countOf(removed)));
  const mask = slots.length - 1;
  const contentAt = (list: HashList, at: number) =>
    ((list[at + 1] as number) >>> 12) * 2 ** 32 + (((list[at] as number) ^ ownerAt(list, at)) >>> 0) + 1;
  const slotOf = (hash: number, content: number) => {
    let slot = hash & mask;
    while (slots[slot] !== 0 && slots[slot] !== content) slot = (slot + 1) & mask;
    return slot;
  };

  const keys: number[] = [];
  yield* visit(removed, (list) => {
    for (let at = 0; at < list.length; at += ENTRY_WORDS) {
      const content = contentAt(list, at);
      slots[slotOf(list[at] as number, content)] = content;
    }
  });

  yield* visit(added, (list) => {
    for (let at = 0; at < list.length; at += ENTRY_WORDS) {
      const slot = slotOf(list[at] as number, contentAt(list, at));
      if (slots[slot] === 0) keys.push(keyAt(list, at));
      else slots[slot] = TAKEN;
    }
  });
  return keys;
}

/** @param suspects must include every repeated key, and may include other keys */
function* countSuspects(suspects: readonly number[], lists: readonly HashList[]): Steps<Repeated> {
  if (suspects.length === 0) return { keys: new Set(), lists: new Set() };

  // A Bloom filter with all three bits of a hash in one word, so that a test reads memory once (Putze, Sanders, Singler, 2007).
  const filter = makeWords(2 * suspects.length);
  const mask = filter.length - 1;
  for (const key of suspects) (filter[key & mask] as number) |= bitsOf((key / 2 ** 32) << 12);

  const firstOwners = new Map<number, { readonly owner: number; readonly lists: HashList[] }>();
  const repeated = { keys: new Set<number>(), lists: new Set<HashList>() };
  let counted = 0;
  const count = (list: HashList, at: number) => {
    counted++;
    const key = keyAt(list, at);
    const owner = ownerAt(list, at);
    const first = firstOwners.get(key) ?? { owner, lists: [] };
    firstOwners.set(key, first);
    first.lists.push(list);
    if (first.owner !== owner) repeated.keys.add(key);
    if (repeated.keys.has(key)) for (const each of first.lists.splice(0)) repeated.lists.add(each);
  };
  const countIn = (list: HashList) => {
    for (let at = indexIn(filter, list, 0); at >= 0; at = indexIn(filter, list, at + ENTRY_WORDS)) count(list, at);
  };

  for (const seen of visit(lists, countIn)) {
    yield seen + COUNTED * counted;
    counted = 0;
  }
  return repeated;
}

/** Returns the index of the next hash in `list` that the Bloom filter may contain, or -1 if there is none. */
function indexIn(filter: Int32Array, list: HashList, from: number): number {
  const mask = filter.length - 1;
  for (let at = from; at < list.length; at += ENTRY_WORDS) {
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
  return lists.reduce((sum, { length }) => sum + length / ENTRY_WORDS, 0);
}

function makeWords(words: number): Int32Array {
  return new Int32Array(Math.min(MAX_WORDS, powerOfTwoAbove(words)));
}

function bitsOf(high: number): number {
  return (1 << (high >>> 27)) | (1 << (high >>> 22)) | (1 << (high >>> 17));
}

function powerOfTwoAbove(value: number): number {
  return 2 ** (32 - Math.clz32(value));
}
