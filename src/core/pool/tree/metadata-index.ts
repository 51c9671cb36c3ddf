import type { Metadata } from '../network/metadata.ts';

interface Described {
  readonly settings: { readonly meta?: Metadata };
}

/** The metadata values that a network must have to match. */
export type MetadataMatch = Pick<Metadata, 'role' | 'site' | 'labels' | 'gateway_on_link'>;

/** Finds networks by role, site, labels, and `gateway_on_link`. A network without any of these takes no space in the index. */
export class MetadataIndex<T extends Described> {
  readonly #found = new Map<string, Set<T>>();

  add(value: T): void {
    for (const fact of factsOf(value.settings.meta)) {
      const found = this.#found.get(fact);
      if (found) found.add(value);
      else this.#found.set(fact, new Set([value]));
    }
  }

  /** Removes an entry. To change an entry's metadata, call this method before the change and {@link add} afterwards. */
  delete(value: T): void {
    for (const fact of factsOf(value.settings.meta)) {
      const found = this.#found.get(fact);
      found?.delete(value);
      if (found?.size === 0) this.#found.delete(fact);
    }
  }

  /** Returns the entries that match the whole filter, in no particular order, or undefined if the filter is empty. */
  matching(filter: MetadataMatch): T[] | undefined {
    const sets = factsOf(filter).map((fact) => this.#found.get(fact) ?? new Set<T>());
    const [smallest, ...others] = sets.sort((a, b) => a.size - b.size);
    return smallest && [...smallest].filter((value) => others.every((other) => other.has(value)));
  }
}

/** Returns one index key for each value. The key of a label contains `=`, whereas the names of the other fields do not. */
function factsOf({ role, site, labels = {}, gateway_on_link }: Metadata = {}): string[] {
  const facts = Object.entries(labels).map(([key, value]) => `${key}=${value}`);
  if (role !== undefined) facts.push(`role ${role}`);
  if (site !== undefined) facts.push(`site ${site}`);
  if (gateway_on_link) facts.push('on link');
  return facts;
}
