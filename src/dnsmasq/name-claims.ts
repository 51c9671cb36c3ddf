/** An address that asks for a DNS name. */
export interface NameClaim {
  /** Fully qualified. */
  readonly name: string;
  /** Identifies the tenant. */
  readonly realm: string | undefined;
}

/**
 * Gives each name to one tenant, where several share a domain or have none. The tenant that is being served the name keeps it for as
 * long as one of its addresses asks for it. Only the files record who that is, so it survives a restart.
 */
export class NameClaims {
  readonly #byAddress = new Map<string, NameClaim>();
  readonly #byName = new Map<string, Set<string>>();
  readonly #refused = new Set<string>();
  /** The names whose claims have changed since the last {@link settle}. */
  readonly #changed = new Set<string>();

  /** The addresses that have a claim. */
  get addresses(): Iterable<string> {
    return this.#byAddress.keys();
  }

  /** Whether another tenant has the name that an address asks for. */
  isRefused(ip: string): boolean {
    return this.#refused.has(ip);
  }

  /** @param claim undefined: the address asks for no name */
  set(ip: string, claim: NameClaim | undefined): void {
    const former = this.#byAddress.get(ip);
    if (former?.name === claim?.name && former?.realm === claim?.realm) return;
    if (former) {
      const others = this.#byName.get(former.name);
      others?.delete(ip);
      if (others?.size === 0) this.#byName.delete(former.name);
      this.#byAddress.delete(ip);
      this.#refused.delete(ip);
      this.#changed.add(former.name);
    }
    if (!claim) return;
    this.#byAddress.set(ip, claim);
    this.#byName.set(claim.name, (this.#byName.get(claim.name) ?? new Set<string>()).add(ip));
    this.#changed.add(claim.name);
  }

  /**
   * Decides who has each name whose claims have changed.
   *
   * @param isServed whether the files give a name to an address now
   * @returns the addresses that have been refused their name, or are no longer refused it
   */
  settle(isServed: (ip: string, name: string) => boolean): string[] {
    const affected: string[] = [];
    const realmOf = (ip = '') => this.#byAddress.get(ip)?.realm;
    for (const name of this.#changed) {
      const ips = [...(this.#byName.get(name) ?? [])];
      const holder = realmOf(ips.length > 1 ? (ips.find((ip) => isServed(ip, name)) ?? ips[0]) : ips[0]);
      for (const ip of ips) {
        const isRefused = realmOf(ip) !== holder;
        if (isRefused === this.#refused.has(ip)) continue;
        if (isRefused) this.#refused.add(ip);
        else this.#refused.delete(ip);
        affected.push(ip);
      }
    }
    this.#changed.clear();
    return affected;
  }
}
