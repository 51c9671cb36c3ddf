import type {
  AddressDeclined,
  DriftEvent,
  DriftFound,
  DriftIgnored,
  ResourceLink,
  StoredDriftRule,
  VrfMapped,
} from './events.ts';

const NONE: readonly ResourceLink[] = [];

/** Holds operators' decisions about observed resources, and the drifts that have been announced. Only {@link apply} changes it. */
export class DriftRecords {
  readonly #byBlock = new Map<string, readonly ResourceLink[]>();
  readonly #byObservation = new Map<string, readonly ResourceLink[]>();
  readonly #mappings = new Map<string, VrfMapped>();
  readonly #ignored = new Map<string, DriftIgnored>();
  readonly #declined = new Map<string, AddressDeclined>();
  readonly #announced = new Map<string, DriftFound>();
  #rules: readonly StoredDriftRule[] = [];
  #linkCount = 0;
  #prunedAt: number | undefined;

  /** The links by block ID, oldest first. A link is kept when its block is deleted, because the block may be restored. */
  get links(): ReadonlyMap<string, readonly ResourceLink[]> {
    return this.#byBlock;
  }

  get linkCount(): number {
    return this.#linkCount;
  }

  /** The manual VRF mappings, by the key of the observed network. */
  get mappings(): ReadonlyMap<string, VrfMapped> {
    return this.#mappings;
  }

  /** The rules, sorted by name, which is the order in which they apply. */
  get rules(): readonly StoredDriftRule[] {
    return this.#rules;
  }

  /** The announced drifts by ID. */
  get announced(): ReadonlyMap<string, DriftFound> {
    return this.#announced;
  }

  get declined(): Iterable<AddressDeclined> {
    return this.#declined.values();
  }

  /** Returns the links of an observation, one for each linked CIDR, sorted by block ID. */
  linksOf(observation: string): readonly ResourceLink[] {
    return this.#byObservation.get(observation) ?? NONE;
  }

  /** Returns the record that makes a drift ignored, unless there is none or it has expired. @param now milliseconds since 1970 */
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
        this.#ignored.delete(event.drift); // the entry moves to the end, so that a snapshot lists the entries in event order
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

  /** Returns the fewest events that recreate the current state. */
  snapshot(): DriftEvent[] {
    const maps = [this.#mappings, this.#ignored, this.#declined, this.#announced];
    return [[...this.#byBlock.values()].flat(), this.#rules, ...maps.map((map) => [...map.values()])].flat();
  }

  /** Sets the link between a block and an observation, or removes it if `link` is undefined. */
  #relink(block: string, observation: string, link: ResourceLink | undefined): void {
    const isIt = (each: ResourceLink) => each.block === block && each.observation === observation;
    const change = (index: Map<string, readonly ResourceLink[]>, key: string): ResourceLink[] => {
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

  /** Removes the expired entries of `#ignored`. All events of one request have the same time, so only the first needs a scan. */
  #pruneIgnored(now: number): void {
    if (now === this.#prunedAt) return;
    this.#prunedAt = now;
    for (const [drift, { until }] of this.#ignored) if (until <= now) this.#ignored.delete(drift);
  }
}
