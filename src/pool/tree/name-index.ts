/** A network or container, whose name is unique within its VRF. */
interface Named {
  readonly settings: { readonly name?: string };
}

/** Finds networks or containers by name, at most one in each VRF. An unnamed entry takes no space in the index. */
export class NameIndex<T extends Named> {
  readonly #found = new Map<string, readonly T[]>();

  get(name: string): readonly T[] {
    return this.#found.get(name) ?? [];
  }

  add(value: T): void {
    const { name } = value.settings;
    if (name !== undefined) this.#found.set(name, [...this.get(name), value]);
  }

  /** Removes an entry. To rename an entry, call this method before the change and {@link add} afterwards. */
  delete(value: T): void {
    const { name } = value.settings;
    if (name === undefined) return;
    const rest = this.get(name).filter((other) => other !== value);
    if (rest.length === 0) this.#found.delete(name);
    else this.#found.set(name, rest);
  }
}
