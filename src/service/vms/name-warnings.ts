import type { TenantTable } from '../../access/tenant-table.ts';
import type { Steps } from '../../collections/steps.ts';
import { dnsName, Domains, type GivenNames, isLabel, type NameSpace } from '../../net/host-name.ts';
import type { PoolEvent } from '../../pool/events.ts';
import type { Network } from '../../pool/network.ts';
import { TimeSlicer } from '../../time-slicer.ts';
import type { Scope } from '../core/scope.ts';
import type { Visibility } from '../core/visibility.ts';

/** The size of a header is limited. */
const MAX_WARNINGS = 3;
/** The cost of checking a name; see {@link Steps}. */
const CHECK = 20;

/** The names that a request has given an address. */
interface Naming extends GivenNames {
  readonly network: string;
  readonly vmId: string;
}

/**
 * Tells a caller which of its host names and aliases DNS will not serve as given. It sees every decision, so it covers every route, and it
 * consults only what the caller may see.
 */
export class NameWarnings {
  readonly #visibility: Visibility;
  readonly #tenants: TenantTable;
  readonly #doubtful = new WeakMap<Scope, Naming[]>();

  constructor(visibility: Visibility, tenants: TenantTable) {
    this.#visibility = visibility;
    this.#tenants = tenants;
  }

  /** Remembers the new names in a decision, except ordinary host names. */
  note(scope: Scope, events: readonly PoolEvent[]): void {
    for (const event of events) {
      if (event.type !== 'ip_allocated' && event.type !== 'ip_updated' && event.type !== 'ip_adopted') continue;
      let name = event.hostname;
      // Checking an alias reads its whole domain, which must not delay a failover.
      let aliases = event.type === 'ip_adopted' && event.floating ? undefined : event.meta?.aliases;
      if (event.type === 'ip_updated') {
        const { hostname, meta } = event.before ?? {};
        if (hostname === undefined) name = undefined;
        if (meta === undefined || meta?.aliases?.join() === aliases?.join()) aliases = undefined;
      }
      if (!aliases && (name === undefined || this.#isOrdinary(scope, name, event.network))) continue;
      const naming = { network: event.network, vmId: event.vm_id, name, aliases };
      if (this.#doubtful.get(scope)?.push(naming) === undefined) this.#doubtful.set(scope, [naming]);
    }
  }

  /** The warnings of a request that has succeeded. It is undefined for most requests, which then need not wait. */
  of(scope: Scope): Promise<string[]> | undefined {
    const namings = this.#doubtful.get(scope);
    if (!namings) return undefined;
    this.#doubtful.delete(scope);
    return new TimeSlicer().run(this.#check(scope, namings));
  }

  #isOrdinary(scope: Scope, name: string, id: string): boolean {
    if (isLabel(name) && name !== 'localhost') return true;
    const network = this.#visibility.find(scope, id);
    if (!network) return false; // The same decision adds it.
    const dot = name.indexOf('.');
    return !hasDns(network) || (name.slice(dot + 1) === network.settings.meta?.domain && isLabel(name.slice(0, dot)));
  }

  *#check(scope: Scope, namings: readonly Naming[]): Steps<string[]> {
    const byVrf = new Map<string, [Network, Naming][]>();
    for (const naming of namings) {
      const network = this.#visibility.find(scope, naming.network);
      if (network && byVrf.get(network.vrf)?.push([network, naming]) === undefined)
        byVrf.set(network.vrf, [[network, naming]]);
      yield 1;
    }
    const texts = new Set<string>();
    for (const [vrf, inVrf] of byVrf) yield* this.#checkVrf(scope, vrf, inVrf, texts);
    const rest = texts.size - MAX_WARNINGS;
    return [...[...texts].slice(0, MAX_WARNINGS), ...(rest > 0 ? [`Further warnings about names: ${rest}`] : [])];
  }

  *#checkVrf(scope: Scope, vrf: string, namings: readonly [Network, Naming][], texts: Set<string>): Steps {
    const networks = (yield* this.#visibility.listNetworks(scope, vrf)).filter(hasDns);
    const domains = new Domains(networks.map((network) => this.#spaceOf(network)));
    const vmsByAlias = new Map<string | undefined, string>();
    const aliasDomains = new Set<string | undefined>();
    for (const [network, { vmId, name, aliases = [] }] of namings) {
      const space = this.#spaceOf(network);
      const problem = name !== undefined && hasDns(network) && problemOf(name, network, domains.qualify(name, space));
      if (problem) texts.add(`The host name '${name}' ${problem}`);
      for (const alias of aliases) {
        const full = hasDns(network) ? domains.qualify(alias, space) : undefined;
        const problem = problemOf(alias, network, full);
        if (problem) texts.add(`The alias '${alias}' ${problem}`);
        if (full === undefined) continue;
        vmsByAlias.set(full, vmId);
        aliasDomains.add(space.domain);
      }
      yield CHECK * (1 + aliases.length);
    }
    for (const network of networks) {
      const space = this.#spaceOf(network);
      if (!aliasDomains.has(space.domain)) continue;
      for (const { vm_id, size, attributes } of network.allocations()) {
        const isSeen = size === 1n && this.#visibility.canSeeAllocation(scope, attributes);
        const name = isSeen ? domains.qualify(attributes.hostname, space) : undefined;
        if (name !== undefined && (vmsByAlias.get(name) ?? vm_id) !== vm_id)
          texts.add(`The alias ${name} has no effect while it is the host name of ${vm_id || 'another address'}`);
        yield CHECK;
      }
    }
  }

  #spaceOf(network: Network): NameSpace {
    return { domain: dnsName(network.settings.meta?.domain), realm: this.#tenants.nameOf(network) };
  }
}

/** Whether dnsmasq or the site's DNS server can serve the names of a network. Elsewhere, a host name is only a note. */
function hasDns({ settings }: Network): boolean {
  return settings.unique_mac === true || settings.meta?.domain !== undefined;
}

/** The end of a sentence about a name; undefined if there is nothing to say. @param full the name that DNS serves */
function problemOf(text: string, { settings, cidrText }: Network, full: string | undefined): string | undefined {
  const [name, domain] = [dnsName(text), settings.meta?.domain];
  if (name === undefined)
    return 'gets no DNS record: use only letters, digits, and inner hyphens, at most 63 between two dots';
  if (domain === undefined)
    return full === undefined ? `gets no DNS record in ${cidrText}: give that network a domain` : undefined;
  if (full === undefined)
    return `gets no DNS record, because in ${domain} it is too long or belongs to the domain of another network: choose another name`;
  if (full === name || !name.includes('.')) return undefined;
  return `resolves as ${full}, because names stay inside the domain of their network. For a PTR record in another domain, set ptr`;
}
