import { BytePattern } from '../../../base/collections/byte-pattern.ts';
import type { Steps } from '../../../base/collections/steps.ts';
import { parseAddress } from '../../../base/net/address.ts';
import { DnsDomains, dnsName, type GivenNames, isInDomain, type NameSpace } from '../../../base/net/host-name.ts';
import { reverseName } from '../../../base/net/reverse-name.ts';
import type { Allocation } from '../../../core/pool/allocation/allocation.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import { isSameVm } from '../../../core/pool/owner/normalize.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { RecordPredicate } from '../../../core/pool/table/record-cursor.ts';
import type { HostTable } from '../host-state/table.ts';
import { isLimited, type Scope } from '../../../core/engine/scope/scope.ts';
import { sharesNames } from './names.ts';
import type { VmFinder } from './vm.ts';
import type { CoreState } from '../../../core/engine/state.ts';

/** The cost of checking a name; see {@link Steps}. */
const CHECK = 20;
/** The maximum number of aliases that are searched one by one. For more, one pass over all allocations is cheaper. */
const MAX_SEARCHES = 16;
/**
 * The maximum number of allocations that the search for one alias examines. If more allocations mention the alias, a warning may be missed.
 */
const MAX_MATCHES = 1000;

interface VmAddress {
  readonly network: string;
  readonly ip: string;
  readonly vmId: string;
}

/** The names that a request has given an address. */
interface Naming extends VmAddress, GivenNames {
  readonly ptr: string | undefined;
}

/** What a request has changed in one VRF. */
export interface NameChanges {
  readonly namings: Naming[];
  /** The host names that a dry run would give VMs. */
  readonly newNames: (VmAddress & GivenNames)[];
  /** The addresses that VMs have gained. */
  readonly additions: VmAddress[];
  /** The new domains, by the ID of their network. */
  readonly domains: Map<string, string | undefined>;
  /** The networks with such a domain that a dry run would add. */
  readonly unsaved: Network[];
}

interface SiteZones {
  /** Whether this node updates the DNS zones. Other nodes do not list the zones. */
  readonly active: boolean;
  readonly zones: readonly { readonly zone: string }[];
}

export interface NameCheckOptions extends CoreState {
  readonly finder: VmFinder;
  readonly hosts: HostTable;
  readonly siteDns: (() => SiteZones | undefined) | undefined;
}

/** Checks how DNS will serve the names that one request has changed. It reads only the data that the caller may see. */
export class DnsNameCheck {
  readonly #options: NameCheckOptions;
  readonly #scope: Scope;
  readonly #networks: readonly Network[];
  readonly #changes: NameChanges;
  readonly #domains: DnsDomains;
  readonly #texts: Set<string>;

  /** @param networks the networks of one VRF @param texts receives the warnings */
  constructor(
    options: NameCheckOptions,
    scope: Scope,
    networks: readonly Network[],
    changes: NameChanges,
    texts: Set<string>,
  ) {
    this.#options = options;
    this.#scope = scope;
    this.#changes = changes;
    this.#networks = [...networks, ...changes.unsaved].filter((network) => this.#hasDns(network));
    this.#domains = new DnsDomains(this.#networks.map((network) => this.#spaceOf(network)));
    this.#texts = texts;
  }

  *run(): Steps {
    const { namings, newNames, additions, domains } = this.#changes;
    for (const [network, { name }] of this.#located(namings)) {
      if (name !== undefined && this.#hasDns(network)) this.#checkName('host name', name, network);
      yield CHECK;
    }
    yield* this.#checkNamesakes(newNames);
    yield* this.#checkAliases(namings.filter(({ aliases }) => aliases));
    yield* this.#checkPtrs(namings.filter(({ ptr }) => ptr));
    for (const [network, addition] of this.#located(additions)) yield CHECK * this.#checkAddition(network, addition);
    if (domains.size > 0) yield* this.#checkDomains(domains);
  }

  #checkName(kind: 'host name' | 'alias', text: string, network: Network): void {
    const full = this.#qualify(text, network);
    if (full === undefined) {
      this.#texts.add(`The ${kind} '${text}' ${whyUnserved(text, network, this.#domainOf(network))}`);
    } else if (full !== dnsName(text) && dnsName(text)?.includes('.')) {
      const hint = kind === 'alias' ? '' : '. For a PTR record in another DNS domain, set ptr';
      this.#texts.add(
        `The ${kind} '${text}' resolves as ${full}, because names stay inside the DNS domain of their network${hint}`,
      );
    }
  }

  /** Warns if another VM has a new host name. VMs share a name on purpose if each also has it as an alias. */
  *#checkNamesakes(newNames: NameChanges['newNames']): Steps {
    const searched = new Set<string>();
    for (const [network, { vmId, name, aliases }] of this.#located(newNames)) {
      const full = this.#qualify(name, network);
      const { domain } = this.#spaceOf(network);
      const key = `${domain ?? network.id} ${full ?? ''}`;
      if (full === undefined || searched.has(key)) continue;
      searched.add(key);
      if (this.#hasName(vmId, full)) continue;

      const isIn = (names: readonly string[] | undefined, place: Network) =>
        names?.some((each) => this.#qualify(each, place) === full) === true;
      const check = ({ vm_id, attributes: { hostname, meta } }: Allocation, place: Network) => {
        if (vm_id === '' || isSameVm(vm_id, vmId) || this.#qualify(hostname, place) !== full) return;
        if (isIn(aliases, network) && isIn(meta?.aliases, place)) return;
        this.#texts.add(`The host name ${full} is also used by ${vm_id}, so it resolves to both VMs`);
      };

      // A name without a domain is known only in its own network.
      const networks =
        domain === undefined ? [network] : this.#networks.filter((each) => this.#spaceOf(each).domain === domain);
      yield* this.#visit(networks, check, this.#mayHave(full), MAX_MATCHES);
    }
  }

  #hasName(vmId: string, full: string): boolean {
    return this.#allocationsOf(vmId).some(
      ({ network, allocation }) => this.#qualify(allocation.attributes.hostname, network) === full,
    );
  }

  *#checkAliases(namings: readonly Naming[]): Steps {
    const vmsByAlias = new Map<string, string>();
    const networks = new Set<Network>();
    // For each owner and alias, check only one network, preferably one that serves the alias. It is no problem if another network of the
    // VM, such as a storage network, serves no names.
    const best = new Map<string, [string, Network]>();
    for (const [network, { vmId, ip, aliases = [] }] of this.#located(namings)) {
      for (const alias of aliases) {
        const key = `${vmId || ip} ${alias}`;
        const full = this.#qualify(alias, network);
        if (full !== undefined || !(best.has(key) || this.#resolves(vmId, alias))) best.set(key, [alias, network]);
        yield CHECK;
        if (full === undefined) continue;
        vmsByAlias.set(full, vmId);
        networks.add(network);
      }
    }

    for (const [alias, network] of best.values()) {
      this.#checkName('alias', alias, network);
      yield CHECK;
    }

    yield* this.#checkDisplaced(vmsByAlias, new Set([...networks].map((network) => this.#spaceOf(network).domain)));
  }

  /** Whether DNS serves an alias for any stored address of a VM. */
  #resolves(vmId: string, alias: string): boolean {
    return this.#allocationsOf(vmId).some(
      ({ network, allocation }) =>
        allocation.attributes.meta?.aliases?.includes(alias) && this.#qualify(alias, network),
    );
  }

  *#checkDisplaced(vmsByAlias: ReadonlyMap<string, string>, domains: ReadonlySet<string | undefined>): Steps {
    if (vmsByAlias.size === 0) return;
    const networks = this.#networks.filter((network) => domains.has(this.#spaceOf(network).domain));
    const check = ({ vm_id, attributes }: Allocation, network: Network) => {
      const name = this.#qualify(attributes.hostname, network);
      if (name !== undefined && (vmsByAlias.get(name) ?? vm_id) !== vm_id) {
        this.#texts.add(`The alias ${name} has no effect while it is the host name of ${vm_id || 'another address'}`);
      }
    };
    if (vmsByAlias.size > MAX_SEARCHES) yield* this.#visit(networks, check);
    else for (const alias of vmsByAlias.keys()) yield* this.#visit(networks, check, this.#mayHave(alias), MAX_MATCHES);
  }

  /**
   * Returns a prefilter for the stored records that contain the first label of a name. For a limited caller, it does not use the index to
   * skip ahead, because the index depends on records that the caller may not see.
   */
  #mayHave(name: string): RecordPredicate {
    const [label = ''] = name.split('.', 1);
    const narrow = new BytePattern(label);
    const wide = new BytePattern(label, 2);
    const contains: RecordPredicate = (cursor) => cursor.contains(narrow) || cursor.contains(wide);
    return isLimited(this.#scope)
      ? contains
      : (cursor) => (cursor.isNear(narrow) ? contains(cursor) : cursor.skipNearby());
  }

  *#checkPtrs(namings: readonly Naming[]): Steps {
    if (namings.length === 0) return;
    const { active = true, zones = [] } = this.#options.siteDns?.() ?? {};
    if (!active) return;
    const isPublished = new Map<string, boolean>();
    const isInZone = (ip: string) => {
      const address = parseAddress(ip);
      return zones.some(({ zone }) => address && isInDomain(reverseName(address), zone));
    };
    for (const { ip, vmId, ptr = '' } of namings) {
      const named = this.#allocationsOf(vmId).filter(({ allocation }) => allocation.attributes.meta?.ptr === ptr);
      const ips = [ip, ...named.map(({ network, allocation }) => network.ipAt(allocation.offset))];
      if (!isPublished.get(ptr)) isPublished.set(ptr, ips.some(isInZone));
      yield CHECK;
    }
    for (const [ptr, hasZone] of isPublished) {
      if (!hasZone) {
        this.#texts.add(
          `The PTR name '${ptr}' gets no DNS record: the server needs --dns-zones with the reverse zone of its address`,
        );
      }
    }
  }

  /** Warns if a new address lacks the names of its VM, which only a declaration copies. @returns how many allocations it has read */
  #checkAddition(network: Network, { vmId, ip }: VmAddress): number {
    const { finder, tenants } = this.#options;
    const offset = network.offsetOf(ip);
    const attributes = offset === undefined ? undefined : network.byOffset(offset)?.attributes;
    if (!attributes) return 1;
    const all = finder
      .visible(this.#scope, { vmId, vrf: network.vrf })
      .filter((each) => tenants.nameOf(each.network) === tenants.nameOf(network));
    if (all.length < 2) return 1;
    const vm = finder.assemble(vmId, all);
    const missing = (['aliases', 'ptr'] as const).filter((field) => vm[field] && !attributes.meta?.[field]);
    if (missing.length > 0 && sharesNames(attributes, vm.hostname)) {
      this.#texts.add(
        `${ip} lacks the ${missing.join(' and ')} of ${vmId}: set these names on the VM again to include it`,
      );
    }
    return all.length;
  }

  /**
   * Warns about existing names that DNS no longer serves after a change of domain. These are names in the changed networks, and names in
   * other networks that now fall inside a new subdomain.
   */
  *#checkDomains(domains: NameChanges['domains']): Steps {
    const changed = this.#networks.filter(({ id }) => domains.has(id));
    const added = new Set(changed.flatMap((network) => this.#spaceOf(network).domain ?? []));
    const above = new Set([...added].flatMap((domain) => suffixesOf(domain).slice(1)));
    const parents = this.#networks.filter((network) => above.has(this.#spaceOf(network).domain ?? ''));
    const alone = new DnsDomains();
    const isCovered = (name: string, network: Network) =>
      suffixesOf(alone.qualify(name, this.#spaceOf(network)) ?? '').some((suffix) => added.has(suffix));
    yield* this.#visit(new Set([...changed, ...parents]), ({ attributes: { hostname, meta } }, network) => {
      const isLost = (name: string) =>
        this.#qualify(name, network) === undefined && (domains.has(network.id) || isCovered(name, network));
      if (hostname !== undefined && isLost(hostname)) this.#checkName('host name', hostname, network);
      for (const alias of meta?.aliases?.filter(isLost) ?? []) this.#checkName('alias', alias, network);
    });
  }

  /** Visits the single addresses that the caller may see. */
  *#visit(
    networks: Iterable<Network>,
    visit: (allocation: Allocation, network: Network) => void,
    predicate: RecordPredicate = () => true,
    limit = Infinity,
  ): Steps {
    let count = 0;
    for (const network of networks) {
      for (const step of network.scan(predicate)) {
        if (typeof step !== 'number' && step.size === 1n && this.#options.visibility.visible(this.#scope, step)) {
          visit(step, network);
          if (++count >= limit) return;
        }
        yield typeof step === 'number' ? step : CHECK;
      }
      yield 1;
    }
  }

  *#located<T extends VmAddress>(addresses: readonly T[]): Generator<[Network, T]> {
    for (const address of addresses) {
      const network = this.#options.visibility.find(this.#scope, address.network);
      if (network) yield [network, address];
    }
  }

  #allocationsOf(vmId: string): LocatedAllocation[] {
    return vmId === '' ? [] : this.#options.finder.visible(this.#scope, { vmId });
  }

  #qualify(name: string | undefined, network: Network): string | undefined {
    return this.#hasDns(network) ? this.#domains.qualify(name, this.#spaceOf(network)) : undefined;
  }

  #spaceOf(network: Network): NameSpace {
    return { domain: dnsName(this.#domainOf(network)), realm: this.#options.tenants.nameOf(network) };
  }

  #hasDns(network: Network): boolean {
    return network.settings.unique_mac === true || this.#domainOf(network) !== undefined;
  }

  /** After a dry run, a network still has its former domain. */
  #domainOf({ id, settings }: Network): string | undefined {
    const { domains } = this.#changes;
    return domains.has(id) ? domains.get(id) : settings.meta?.domain;
  }
}

/** Whether dnsmasq or the site's DNS server can serve the names of a network. Elsewhere, a host name is only a note. */
export function hasDns({ settings }: Network): boolean {
  return settings.unique_mac === true || settings.meta?.domain !== undefined;
}

/** A name and all domains above it. */
function suffixesOf(name: string): string[] {
  return name.split('.').map((_, index, labels) => labels.slice(index).join('.'));
}

/** Explains why DNS does not serve a name. The result completes a sentence that begins with the name. */
function whyUnserved(text: string, { cidrText }: Network, domain: string | undefined): string {
  if (dnsName(text) === undefined) {
    return 'gets no DNS record: use only letters, digits, and inner hyphens, at most 63 between two dots';
  }
  if (domain === undefined) return `gets no DNS record in ${cidrText}: give that network a DNS domain`;
  return `gets no DNS record, because in ${domain} it is too long or belongs to the DNS domain of another network: choose another name`;
}
