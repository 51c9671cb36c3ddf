import { Expiring } from '../hooks/expiring.ts';

/** How late an event may be on a busy host; milliseconds. */
const LATE_EVENT_MS = 30_000;

/** Finds the domain that an event names. An event may arrive after its domain has gone, so a name outlives at least one list. */
export class Names {
  #current = new Map<string, string>();
  #previous = new Map<string, string>();
  /** By name, the UUIDs of the domains that have just gone, unless another domain has taken the name. */
  readonly #gone = new Expiring<string>(LATE_EVENT_MS);

  /** Takes a complete list, by UUID. */
  replace(listed: ReadonlyMap<string, { readonly name: string }>): void {
    for (const [uuid, name] of this.#current) if (!listed.has(uuid)) this.#gone.set(name, uuid);
    this.#previous = this.#current;
    this.#current = new Map();
    for (const [uuid, { name }] of listed) this.add({ uuid, name });
  }

  add({ uuid, name }: { readonly uuid: string; readonly name: string }): void {
    this.#current.set(uuid, name);
    this.#gone.delete(name);
  }

  /** There are several if a domain has just been replaced by another with the same name. */
  uuidsOf(name: string): string[] {
    const listed = [...this.#previous, ...this.#current].flatMap(([uuid, each]) => (each === name ? [uuid] : []));
    return [...new Set(listed.concat(this.#gone.get(name) ?? []))];
  }
}
