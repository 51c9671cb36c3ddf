import { hasQuota } from './quota.ts';
import type { TenantEvent, TenantSet } from './events.ts';

/** A network, or an event in it. */
export interface NetworkLocation {
  /** The ID of the network. */
  readonly id: string;
  readonly vrf: string;
  /** The time of the event, in milliseconds since 1970; undefined stands for now. */
  readonly at?: number | undefined;
}

/** Whether an event may change which tenant has a network. */
export function isTenantEvent({ type }: { readonly type: string }): boolean {
  return type === 'tenant_set' || type === 'tenant_removed';
}

/**
 * All tenants. A tenant owns whole VRFs, and individual networks that are delegated to it in shared VRFs. A network's position in a
 * container has no effect on its tenant.
 */
export class TenantTable {
  readonly #byName = new Map<string, TenantSet>();
  /** Maps a VRF to the name of the tenant that owns it. */
  readonly #ownerOf = new Map<string, string>();
  /** Maps a network ID to the tenant to which it is delegated. Once any tenant has a quota, every allocation needs this lookup. */
  readonly #delegatedTo = new Map<string, string>();
  #limited = 0;

  [Symbol.iterator](): Iterator<TenantSet> {
    return this.#byName.values();
  }

  find(name: string): TenantSet | undefined {
    return this.#byName.get(name);
  }

  /** Returns the name of the tenant that owns a VRF, or undefined if the VRF is shared. */
  ownerOf(vrf: string): string | undefined {
    return this.#ownerOf.get(vrf);
  }

  /** Whether any tenant has a quota. */
  get hasQuotas(): boolean {
    return this.#limited > 0;
  }

  /** Returns the name of the tenant that owns a network, if any. */
  nameOf({ id, vrf }: NetworkLocation): string | undefined {
    if (this.#delegatedTo.size === 0) return this.#ownerOf.get(vrf); // reading the ID would cost a CPU cache miss
    return this.#ownerOf.get(vrf) ?? this.#delegatedTo.get(id);
  }

  /** Returns the tenant that owns a network, but only if that tenant has a quota. */
  limitedBy(network: NetworkLocation): TenantSet | undefined {
    if (!this.hasQuotas) return undefined;
    const name = this.nameOf(network);
    const found = name === undefined ? undefined : this.#byName.get(name);
    return found && hasQuota(found) ? found : undefined;
  }

  /** Whether a tenant may see a network, or an event in it. Events from before the tenant owned the network are hidden from it. */
  has(name: string, network: NetworkLocation): boolean {
    const since = this.since(name, network);
    return since !== undefined && since <= (network.at ?? Infinity);
  }

  /**
   * Returns since when a tenant has owned a network or its VRF, in milliseconds since 1970, or undefined if it does not own the network.
   */
  since(name: string, { id, vrf }: Omit<NetworkLocation, 'at'>): number | undefined {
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
    if (event.type === 'tenant_removed') {
      this.#byName.delete(event.name);
    } else {
      this.#byName.set(event.name, event);
      for (const [vrf] of event.vrfs) this.#ownerOf.set(vrf, event.name);
      for (const [id] of event.networks) this.#delegatedTo.set(id, event.name);
    }
    this.#limited = [...this].filter(hasQuota).length;
  }
}
