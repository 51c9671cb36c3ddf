/** Keeps the `count` values with the smallest keys, without sorting all values. Values with equal keys stay in insertion order. */
export class TopK<Key, Value> {
  readonly #count: number;
  readonly #compare: (a: Key, b: Key) => number;
  #entries: { readonly key: Key; readonly value: Value }[] = [];
  /** The last entry kept when `add` last trimmed. A new value can be in the result only if its key sorts before this entry's key. */
  #last: { readonly key: Key } | undefined;

  /** @param count at least 1; may be Infinity */
  constructor(count: number, compare: (a: Key, b: Key) => number) {
    this.#count = count;
    this.#compare = compare;
  }

  /** Adds a value. Most values are rejected with one comparison and no memory allocation. */
  add(key: Key, value: Value): void {
    if (this.#last && this.#compare(key, this.#last.key) >= 0) return;
    if (this.#entries.push({ key, value }) < 2 * this.#count) return;
    this.#trim();
    this.#last = this.#entries.at(-1);
  }

  sorted(): Value[] {
    this.#trim();
    return this.#entries.map(({ value }) => value);
  }

  #trim(): void {
    this.#entries = this.#entries.sort((a, b) => this.#compare(a.key, b.key)).slice(0, this.#count);
  }
}
