const NONE: readonly never[] = [];

/** A map from each key to a set of values, in the order of their addition. */
export class SetMap<Key, Value extends string | object> {
  /** Most keys have one value, which is stored without a set to save about 200 bytes. A value must therefore not be a set itself. */
  readonly #values = new Map<Key, Value | Set<Value>>();

  has(key: Key): boolean {
    return this.#values.has(key);
  }

  keys(): Iterable<Key> {
    return this.#values.keys();
  }

  /** Returns a copy, which later changes do not affect. */
  get(key: Key): readonly Value[] {
    const stored = this.#values.get(key);
    if (stored === undefined) return NONE;
    return stored instanceof Set ? [...stored] : [stored];
  }

  count(key: Key): number {
    const stored = this.#values.get(key);
    if (stored === undefined) return 0;
    return stored instanceof Set ? stored.size : 1;
  }

  add(key: Key, value: Value): void {
    const stored = this.#values.get(key);
    if (stored instanceof Set) stored.add(value);
    else this.#values.set(key, stored === undefined || stored === value ? value : new Set([stored, value]));
  }

  delete(key: Key, value: Value): void {
    const stored = this.#values.get(key);
    if (stored instanceof Set) stored.delete(value);
    if (stored instanceof Set ? stored.size === 0 : stored === value) this.#values.delete(key);
  }
}
