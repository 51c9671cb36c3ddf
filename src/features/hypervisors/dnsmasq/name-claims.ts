import { DnsDomains, type QualifiedNames } from '../../../base/net/host-name.ts';
import type { DnsmasqEntry } from './entry.ts';

/** A DNS name that does not resolve to its VM alone. */
export interface NameFault {
  /** Fully qualified. */
  readonly name: string;
  /** `withheld`: it belongs to another VM or domain. `shared`: it is also the host name of another VM. */
  readonly kind: 'withheld' | 'shared';
}

/** An address's request for a DNS name. */
interface Claim {
  readonly ip: string;
  /** Fully qualified. */
  readonly name: string;
  /** Identifies the tenant. */
  readonly realm: string | undefined;
  readonly isAlias: boolean;
  isGranted: boolean;
}

/**
 * Decides which addresses get each DNS name. If several tenants ask for the same name, because they share a domain or have none, the tenant
 * that currently has the name keeps it for as long as one of its addresses asks for it. The holder is read back from the files, so the
 * choice survives a restart. Within that tenant, a host name displaces an alias.
 */
export class NameClaims {
  readonly #byAddress = new Map<string, readonly Claim[]>();
  readonly #byName = new Map<string, Claim[]>();
  /** The names whose claims have changed since the last {@link settle}. */
  readonly #changed = new Set<string>();

  /** The addresses that have a claim. */
  get addresses(): Iterable<string> {
    return this.#byAddress.keys();
  }

  /** How many names there are. */
  get size(): number {
    return this.#byName.size;
  }

  /** The names that have only IPv4 or only IPv6 addresses. */
  ofOneFamily(): string[] {
    const countFamilies = (claims: readonly Claim[]) =>
      new Set(claims.filter(({ isGranted }) => isGranted).map(({ ip }) => ip.includes(':'))).size;
    return [...this.#byName].filter(([, claims]) => countFamilies(claims) === 1).map(([name]) => name);
  }

  /** The names of an address as of the last {@link settle}, with its host name first. */
  grantedTo(ip: string): string[] {
    return (this.#byAddress.get(ip) ?? []).filter(({ isGranted }) => isGranted).map(({ name }) => name);
  }

  /** The first fault among the valid names of an entry, as of the last {@link settle}. @param own all addresses of its VM */
  faultOf(entry: DnsmasqEntry, own: readonly string[]): NameFault | undefined {
    // Qualify with this subnet's domain alone, so that the list includes names that are withheld because of other domains.
    const wanted = claimsOf(entry, new DnsDomains([entry.subnet]).qualifyAll(entry, entry.subnet));
    const granted = this.grantedTo(entry.ip);
    for (const { name, isAlias } of wanted) {
      if (this.#changed.has(name)) continue;
      if (!granted.includes(name)) return { name, kind: 'withheld' };
      if (!isAlias && this.#byName.get(name)?.some(({ ip, isGranted }) => isGranted && !own.includes(ip))) {
        return { name, kind: 'shared' };
      }
    }
    return undefined;
  }

  /** Replaces the claims of an address. An undefined entry removes them. */
  set(ip: string, entry: DnsmasqEntry | undefined, domains: DnsDomains): void {
    const former = this.#byAddress.get(ip) ?? [];
    const claims = entry ? claimsOf(entry, domains.qualifyAll(entry, entry.subnet)) : [];
    if (claims.length === former.length && claims.every((claim, index) => isSame(claim, former[index]))) return;
    for (const claim of former) {
      const rivals = this.#byName.get(claim.name) ?? [];
      rivals.splice(rivals.indexOf(claim), 1);
      if (rivals.length === 0) this.#byName.delete(claim.name);
      this.#changed.add(claim.name);
    }
    for (const claim of claims) {
      const ofName = this.#byName.get(claim.name);
      if (ofName) ofName.push(claim);
      else this.#byName.set(claim.name, [claim]);
      this.#changed.add(claim.name);
    }
    if (claims.length > 0) this.#byAddress.set(ip, claims);
    else this.#byAddress.delete(ip);
  }

  /**
   * Decides which addresses get each name whose claims have changed.
   *
   * @param isServed whether the files currently give a name to an address
   * @returns the addresses that have gained or lost a name
   */
  settle(isServed: (ip: string, name: string) => boolean): string[] {
    const affected: string[] = [];
    for (const name of this.#changed) {
      const claims = this.#byName.get(name) ?? [];
      const hosts = claims.filter(({ isAlias }) => !isAlias);
      const isContested = claims.some(({ realm }) => realm !== claims[0]?.realm);
      const served = isContested ? claims.find(({ ip }) => isServed(ip, name)) : undefined;
      const holder = (served ?? hosts[0] ?? claims[0])?.realm;
      const isHostName = hosts.some(({ realm }) => realm === holder);
      for (const claim of claims) {
        const isGranted = claim.realm === holder && !(claim.isAlias && isHostName);
        if (isGranted !== claim.isGranted) affected.push(claim.ip);
        claim.isGranted = isGranted;
      }
    }
    this.#changed.clear();
    return affected;
  }
}

function claimsOf({ ip, subnet: { realm } }: DnsmasqEntry, { name: hostName, aliases }: QualifiedNames): Claim[] {
  const names = hostName === undefined ? aliases : [hostName, ...aliases];
  return names.map((name) => ({ ip, name, realm, isAlias: name !== hostName, isGranted: false }));
}

function isSame(a: Claim, b: Claim | undefined): boolean {
  return a.name === b?.name && a.realm === b.realm && a.isAlias === b.isAlias;
}
