import type { MappedDomain } from '../../../observed/routing-domain.ts';
import { resolveSource } from '../../../observed/decide.ts';
import type { Destination } from '../../drift/realizations/events.ts';
import type { Location } from '../../../observed/resource.ts';
import { invalid, PoolError } from '../../../../base/errors.ts';
import { contains, parseCidr } from '../../../../base/net/cidr.ts';
import type { Network } from '../../../../core/pool/network/network.ts';
import type { RealizationOptions } from './options.ts';

/** The requested location of a subnet. Unset fields are inferred from the plan and from the provider's reported resources. */
export interface SubnetPlacement {
  readonly provider?: string | undefined;
  /** The provider's ID or name of the network, such as a VPC, that contains the subnet. */
  readonly parent?: string | undefined;
  readonly zone?: string | undefined;
}

/** The maximum number of names that an error message lists. */
const MAX_NAMED = 10;

/** Determines the account, region, parent network, and zone in which a provider creates the subnet for a network. */
export class Destinations {
  readonly #options: RealizationOptions;
  readonly #provider: string;
  readonly #domains: readonly MappedDomain[];

  /** @param domains the observed networks from a diff, which has mapped them to VRFs */
  constructor(options: RealizationOptions, provider: string, domains: readonly MappedDomain[]) {
    this.#options = options;
    this.#provider = provider;
    this.#domains = domains.filter(({ provider: own, network }) => {
      return own === provider && network && network.stale_since === undefined && !network.resource.is_pool;
    });
  }

  /**
   * Chooses the destination. The parent is, in order of preference: the provider network named in the request, the one linked to an
   * enclosing container, or the one in the same VRF that has room for the subnet.
   *
   * @param hasParents false if the provider creates a separate network for each subnet
   *
   * @throws PoolError `invalid_request`, which names the field to set
   */
  resolve(network: Network, { parent: name, zone }: SubnetPlacement, hasParents: boolean): Destination {
    const locations = this.#locationsOf(network);
    const domains = this.#domains.filter((domain) => locations.some((location) => isIn(location, domain)));
    const inferred = () => (hasParents ? this.#inferParent(network, domains) : undefined);
    const parent = name === undefined ? inferred() : this.#resolveParent(network, name, domains);
    const { account, region } = this.#only(locations.filter((location) => !parent || isIn(location, parent)));
    const zones = parent?.subnets.filter((each) => each.stale_since === undefined && each.region === region) ?? [];
    const [common, other] = new Set(zones.map(({ resource }) => resource.zone));
    const chosen = zone ?? (other === undefined ? common : undefined);
    const optional = { ...(parent && { parent: parent.id }), ...(chosen !== undefined && { zone: chosen }) };
    return { provider: this.#provider, account, region, ...optional };
  }

  /** Returns the accounts and regions that the provider has listed and that match the network's metadata. */
  #locationsOf({ settings: { meta } }: Network): Location[] {
    const provider = this.#provider;
    const { listings } = resolveSource(this.#options.observed, provider);
    const listed = [...listings.values()].filter(({ kind }) => kind === 'subnet');
    // In an account with regions, every subnet is in a region, so skip the account's global listing.
    const regional = new Set(listed.flatMap(({ account, region }) => (region === '' ? [] : account)));
    const all = listed.filter(({ account, region }) => region !== '' || !regional.has(account));
    if (all.length === 0) {
      throw invalid(
        'provider',
        `no sync has listed the subnets of ${provider} yet; run ippool provider sync ${provider}`,
      );
    }
    const ofAccount = all.filter(({ account }) => account === (meta?.account ?? account));
    if (ofAccount.length === 0) {
      throw invalid('account', `the accounts of ${provider} are ${named(all.map((each) => each.account))}`);
    }
    const found = ofAccount.filter(({ region }) => region === '' || region === (meta?.region ?? region));
    if (found.length === 0) {
      throw invalid('region', `the regions of ${provider} are ${named(ofAccount.map((each) => each.region))}`);
    }
    return found;
  }

  #only(locations: readonly Location[]): Location {
    for (const field of ['account', 'region'] as const) {
      const values = locations.map((location) => location[field]);
      if (new Set(values).size > 1) throw missingChoice(field, `${this.#provider} has ${named(values)}`);
    }
    return locations[0] as Location;
  }

  #resolveParent(network: Network, name: string, domains: readonly MappedDomain[]): MappedDomain {
    const byId = domains.filter(({ id }) => id === name);
    const found = byId.length > 0 ? byId : domains.filter((domain) => domain.network?.resource.name === name);
    const [parent] = found;
    if (!parent) {
      throw invalid(
        'provider_network',
        `the networks of ${this.#provider} in this location are ${named(domains.map(({ id }) => id))}`,
      );
    }
    if (found.length > 1) {
      throw invalid('provider_network', `several networks are named ${name}; set account and region, or use an ID`);
    }
    if (!hasRoom(parent, network)) {
      throw invalid('provider_network', `${network.cidrText} is not inside ${named(cidrsOf(parent))}`);
    }
    if (parent.vrf === network.vrf) return parent;
    const remedy = `use that VRF, or map it (ippool mapping set ${parent.network?.key} --to-vrf ${network.vrf})`;
    throw invalid('provider_network', `${name} belongs to the VRF ${parent.vrf}; ${remedy}`);
  }

  /** Returns undefined if no provider network fits. */
  #inferParent(network: Network, domains: readonly MappedDomain[]): MappedDomain | undefined {
    const { pool, records } = this.#options;
    let found: MappedDomain[] = [];
    for (let around = pool.tree.parent(network); around && found.length === 0; around = pool.tree.parent(around)) {
      const keys = records.links.get(around.id)?.map(({ observation }) => observation) ?? [];
      found = domains.filter((domain) => keys.includes(domain.network?.key ?? ''));
    }
    if (found.length === 0) found = domains.filter((domain) => domain.vrf === network.vrf && hasRoom(domain, network));
    if (found.length <= 1) return found[0];
    throw missingChoice(
      'provider_network',
      `${network.cidrText} fits in several networks: ${named(found.map(({ id }) => id))}`,
    );
  }
}

/** Whether a provider network is available in a location. A network without a region is available in all regions. */
function isIn({ account, region }: Location, domain: MappedDomain): boolean {
  return domain.account === account && (domain.region === '' || domain.region === region);
}

function cidrsOf({ network }: MappedDomain): readonly string[] {
  return network?.resource.cidrs ?? [];
}

/** Whether a provider network's CIDRs contain the network. A provider network without CIDRs accepts any prefix. */
function hasRoom(domain: MappedDomain, { cidr }: Network): boolean {
  const cidrs = cidrsOf(domain).flatMap((text) => parseCidr(text) ?? []);
  return cidrs.length === 0 || cidrs.some((outer) => contains(outer, cidr));
}

function named(values: readonly string[]): string {
  const all = [...new Set(values)].sort();
  return all.length === 0 ? 'none' : `${all.slice(0, MAX_NAMED).join(', ')}${all.length > MAX_NAMED ? ' …' : ''}`;
}

export function missingChoice(field: string, text: string): PoolError {
  return new PoolError('invalid_request', `${field} is missing: ${text}; specify one`, { field });
}
