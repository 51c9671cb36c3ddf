import type { AddressDeclined, DriftEvent, DriftFound, DriftIgnored, DriftRule, Link, VrfMapped } from './events.ts';

const NONE: readonly Link[] = [];

/** What operators have decided about the observed network, and which drift is announced. Only {@link apply} changes it. */
export class DriftRecords {
  readonly #byBlock = new Map<string, readonly Link[]>();
  readonly #byObservation = new Map<string, readonly Link[]>();
  readonly #mappings = new Map<string, VrfMapped>();
  readonly #ignored = new Map<string, DriftIgnored>();
  readonly #declined = new Map<string, AddressDeclined>();
  readonly #announced = new Map<string, DriftFound>();
  #rules: readonly DriftRule[] = [];
  #linkCount = 0;
  #prunedAt: number | undefined;

  /** By the id of their block, the oldest first. A link stays when its block is deleted, which may be restored. */
  get links(): ReadonlyMap<string, readonly Link[]> {
    return this.#byBlock;
  }

  get linkCount(): number {
    return this.#linkCount;
  }

  /** By the key of the observed network. */
  get mappings(): ReadonlyMap<string, VrfMapped> {
    return this.#mappings;
  }

  /** In the order of their names, which is the order in which they apply. */
  get rules(): readonly DriftRule[] {
    return this.#rules;
  }

  /** By the id of the drift. */
  get announced(): ReadonlyMap<string, DriftFound> {
    return this.#announced;
  }

  get declined(): Iterable<AddressDeclined> {
    return this.#declined.values();
  }

  /** An observation has one link for each of its CIDRs. They are in the order of the ids of their blocks. */
  linksOf(observation: string): readonly Link[] {
    return this.#byObservation.get(observation) ?? NONE;
  }

  /** Why a drift is ignored at a time; undefined: it is not. @param now milliseconds since 1970 */
  findIgnored(drift: string, now: number): DriftIgnored | undefined {
    const ignored = this.#ignored.get(drift);
    return ignored && ignored.until > now ? ignored : undefined;
  }

  findDeclined(block: string, address: string): AddressDeclined | undefined {
    return this.#declined.size === 0 ? undefined : this.#declined.get(`${block} ${address}`);
  }

  apply(event: DriftEvent): void {
    switch (event.type) {
      case 'link_set':
      case 'link_removed':
        this.#relink(event.block, event.observation, event.type === 'link_set' ? event : undefined);
        break;
      case 'vrf_mapped':
        this.#mappings.set(event.observation, event);
        break;
      case 'vrf_unmapped':
        this.#mappings.delete(event.observation);
        break;
      case 'drift_rule_set':
      case 'drift_rule_removed': {
        const rules = this.#rules.filter(({ name }) => name !== event.name);
        if (event.type === 'drift_rule_set') rules.push(event);
        this.#rules = rules.sort((a, b) => (a.name < b.name ? -1 : 1));
        break;
      }
      case 'drift_ignored':
        this.#pruneIgnored(event.at);
        this.#ignored.delete(event.drift); // so that a snapshot has them in the order of their events
        this.#ignored.set(event.drift, event);
        break;
      case 'drift_unignored':
        this.#ignored.delete(event.drift);
        break;
      case 'address_declined':
        this.#declined.set(`${event.block} ${event.address}`, event);
        break;
      case 'decline_lifted':
        this.#declined.delete(`${event.block} ${event.address}`);
        break;
      case 'drift_found':
        this.#announced.set(event.drift, event);
        break;
      case 'drift_resolved':
        this.#announced.delete(event.drift);
    }
  }

  /** The shortest history that leads here. */
  snapshot(): DriftEvent[] {
    const maps = [this.#mappings, this.#ignored, this.#declined, this.#announced];
    return [[...this.#byBlock.values()].flat(), this.#rules, ...maps.map((map) => [...map.values()])].flat();
  }

  /** @param link undefined: removes it */
  #relink(block: string, observation: string, link: Link | undefined): void {
    const isIt = (each: Link) => each.block === block && each.observation === observation;
    const change = (index: Map<string, readonly Link[]>, key: string): Link[] => {
      const links = [...(index.get(key) ?? NONE)];
      const at = links.findIndex(isIt);
      links.splice(at < 0 ? links.length : at, 1, ...(link ? [link] : []));
      if (links.length === 0) index.delete(key);
      else index.set(key, links);
      return links;
    };
    this.#linkCount += Number(link !== undefined) - Number(this.linksOf(observation).some(isIt));
    change(this.#byBlock, block);
    change(this.#byObservation, observation).sort((a, b) => (a.block < b.block ? -1 : 1));
  }

  /** The events of one request have the same time, and need one pass. */
  #pruneIgnored(now: number): void {
    if (now === this.#prunedAt) return;
    this.#prunedAt = now;
    for (const [drift, { until }] of this.#ignored) if (until <= now) this.#ignored.delete(drift);
  }
}
