/** Finds the domain that an event names. An event may arrive after its domain has gone, so a name outlives one list. */
export class Names {
  #current = new Map<string, string>();
  #previous = new Map<string, string>();

  /** Takes a complete list, by UUID. */
  replace(listed: ReadonlyMap<string, { readonly name: string }>): void {
    this.#previous = this.#current;
    this.#current = new Map([...listed].map(([uuid, { name }]) => [uuid, name]));
  }

  add({ uuid, name }: { readonly uuid: string; readonly name: string }): void {
    this.#current.set(uuid, name);
  }

  /** There are several if a domain has just been replaced by another with the same name. */
  uuidsOf(name: string): string[] {
    return [...new Set([...this.#previous, ...this.#current].flatMap(([uuid, each]) => (each === name ? [uuid] : [])))];
  }
}
