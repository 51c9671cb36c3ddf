import { hasQuota } from './quota.ts';
import type { TenantEvent, TenantSet } from './events.ts';

/** A network, or an event in it. */
export interface InNetwork {
  /** Of the network. */
  readonly id: string;
  readonly vrf: string;
  /** Of the event, in milliseconds since 1970; undefined: now. */
  readonly at?: number | undefined;
}

/** Whether an event may change which tenant has a network. */
export function isTenantEvent({ type }: { readonly type: string }): boolean {
  return type === 'tenant_set' || type === 'tenant_removed';
}

/**
 * All tenants. A tenant has whole VRFs, and in VRFs without an owner the networks that are delegated to it. Nothing follows from
 * where a network lies.
 */
export class TenantTable {
  readonly #byName = new Map<string, TenantSet>();
  /** The tenant that has a VRF, by its name. */
  readonly #ownerOf = new Map<string, string>();
  /** The tenant that a network is delegated to, by its id: every allocation asks once any tenant has a quota. */
  readonly #delegatedTo = new Map<string, string>();
  #limited = 0;

  [Symbol.iterator](): Iterator<TenantSet> {
    return this.#byName.values();
  }

  find(name: string): TenantSet | undefined {
    return this.#byName.get(name);
  }

  /** The tenant that has a VRF; undefined: it is shared. */
  ownerOf(vrf: string): string | undefined {
    return this.#ownerOf.get(vrf);
  }

  /** Whether any tenant has a quota. */
  get hasQuotas(): boolean {
    return this.#limited > 0;
  }

  /** The tenant that has a network; undefined: nobody. */
  nameOf({ id, vrf }: InNetwork): string | undefined {
    if (this.#delegatedTo.size === 0) return this.#ownerOf.get(vrf); // to read an id is a cache miss
    return this.#ownerOf.get(vrf) ?? this.#delegatedTo.get(id);
  }

  /** The tenant that has a network, if it has a quota. */
  limitedBy(network: InNetwork): TenantSet | undefined {
    if (!this.hasQuotas) return undefined;
    const name = this.nameOf(network);
    const found = name === undefined ? undefined : this.#byName.get(name);
    return found && hasQuota(found) ? found : undefined;
  }

  /** Whether a tenant may see a network, or an event in it. What happened before it had the network belongs to others. */
  has(name: string, network: InNetwork): boolean {
    const since = this.since(name, network);
    return since !== undefined && since <= (network.at ?? Infinity);
  }

  /** Since when a tenant has a network, or has had its VRF; milliseconds since 1970. Undefined: it has not. */
  since(name: string, { id, vrf }: Omit<InNetwork, 'at'>): number | undefined {
    const owner = this.#ownerOf.get(vrf);
    const tenant = owner === undefined || owner === name ? this.#byName.get(name) : undefined;
    const found =
      owner === undefined
        ? tenant?.networks.find(([each]) => each === id)
        : tenant?.vrfs.find(([each]) => each === vrf);
    return found?.[1];
  }

  apply(event: TenantEvent): void {
    const before = this.#byName.get(event.name);
    for (const [vrf] of before?.vrfs ?? []) this.#ownerOf.delete(vrf);
    for (const [id] of before?.networks ?? []) this.#delegatedTo.delete(id);
    if (event.type === 'tenant_removed') this.#byName.delete(event.name);
    else {
      this.#byName.set(event.name, event);
      for (const [vrf] of event.vrfs) this.#ownerOf.set(vrf, event.name);
      for (const [id] of event.networks) this.#delegatedTo.set(id, event.name);
    }
    this.#limited = [...this].filter(hasQuota).length;
  }
}
