import { Expiring } from '../hooks/expiring.ts';

/** How late an event may be on a busy host; milliseconds. */
const LATE_EVENT_MS = 30_000;

/**
 * Maps the domain name in an event to UUIDs. An event may arrive after its domain has gone, so a name is kept until at least one more list
 * of domains has been read.
 */
export class DomainNames {
  #current = new Map<string, string>();
  #previous = new Map<string, string>();
  /** The UUIDs of the domains that have just gone, by name, unless another domain has taken the name. */
  readonly #gone = new Expiring<string>(LATE_EVENT_MS);

  /** Replaces the known domains with a complete list, keyed by UUID. */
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

  /** Returns the UUIDs for a name. There are several if a domain has just been replaced by another with the same name. */
  uuidsOf(name: string): string[] {
    const listed = [...this.#previous, ...this.#current].flatMap(([uuid, each]) => (each === name ? [uuid] : []));
    return [...new Set(listed.concat(this.#gone.get(name) ?? []))];
  }
}
