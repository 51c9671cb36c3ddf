/** The first few of many values in some order, without a sort of all. Equal ones stay in the order in which they were added. */
export class FirstFew<T> {
  readonly #count: number;
  readonly #compare: (a: T, b: T) => number;
  #values: T[] = [];
  /** Only what comes before this value can be among the first. */
  #last: T | undefined;

  /** @param count at least 1; may be Infinity */
  constructor(count: number, compare: (a: T, b: T) => number) {
    this.#count = count;
    this.#compare = compare;
  }

  /** Most values take one comparison. */
  add(value: T): void {
    if (this.#last !== undefined && this.#compare(value, this.#last) >= 0) return;
    if (this.#values.push(value) < 2 * this.#count) return;
    this.#values = this.sorted();
    this.#last = this.#values.at(-1);
  }

  sorted(): T[] {
    return this.#values.sort(this.#compare).slice(0, this.#count);
  }
}
