/** A network or container, whose name is unique within its VRF. */
interface Named {
  readonly vrf: string;
  readonly settings: { readonly name?: string };
}

/** Finds networks or containers by name, at most one in each VRF. An unnamed entry takes no space in the index. */
export class NameIndex<T extends Named> {
  readonly #found = new Map<string, readonly T[]>();

  /** @param vrf undefined searches all VRFs */
  get(name: string, vrf?: string): readonly T[] {
    const found = this.#found.get(name) ?? [];
    return vrf === undefined ? found : found.filter((each) => each.vrf === vrf);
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
