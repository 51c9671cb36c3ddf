import { isRenumberingUnderWay, type RenumberingEvent, type RenumberingSet } from './events.ts';

/** All renumberings. Those that have ended stay, because requests for their old networks are still forwarded. */
export class RenumberingTable {
  readonly #bySource = new Map<string, RenumberingSet>();
  readonly #partners = new Map<string, string>();

  /** The renumberings by the ID of their old network, oldest first. */
  get all(): ReadonlyMap<string, RenumberingSet> {
    return this.#bySource;
  }

  /** Maps the ID of each network in an unfinished renumbering to the ID of the other network. */
  get partners(): ReadonlyMap<string, string> {
    return this.#partners;
  }

  apply(event: RenumberingEvent): void {
    const before = this.#bySource.get(event.source);
    if (before && isRenumberingUnderWay(before)) {
      for (const id of [before.source, before.target]) this.#partners.delete(id);
    }
    if (event.type === 'renumbering_removed') {
      this.#bySource.delete(event.source);
      return;
    }
    this.#bySource.set(event.source, event);
    if (isRenumberingUnderWay(event)) this.#partners.set(event.source, event.target).set(event.target, event.source);
  }
}
