/** The first few of many values in the order of their keys, without a sort of all. Equal ones stay in the order in which they were added. */
export class TopK<Key, Value> {
  readonly #count: number;
  readonly #compare: (a: Key, b: Key) => number;
  #entries: { readonly key: Key; readonly value: Value }[] = [];
  /** Only what comes before this entry can be among the first. */
  #last: { readonly key: Key } | undefined;

  /** @param count at least 1; may be Infinity */
  constructor(count: number, compare: (a: Key, b: Key) => number) {
    this.#count = count;
    this.#compare = compare;
  }

  /** Most values take one comparison, and no memory. */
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
