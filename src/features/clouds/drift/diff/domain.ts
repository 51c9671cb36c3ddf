import type { MappedDomain, RoutingDomain } from '../../../observed/routing-domain.ts';
import type { Observation, ObservedAddress, ObservedNetwork, ObservedSubnet } from '../../../observed/resource.ts';
import type { DiffInput, DiffSteps } from './drift.ts';

/** Groups the observations by their network. */
export function* findDomains(input: DiffInput): DiffSteps<Iterable<RoutingDomain>> {
  const index = new DomainIndex();
  for (const observation of input.observed.all()) {
    const { resource, provider, account, region } = observation;
    if (resource.kind === 'network') {
      index.add(provider, account, region, resource.id).network = observation as Observation<ObservedNetwork>;
    }
    yield;
  }
  for (const observation of input.observed.all()) {
    const { resource, provider, account, region } = observation;
    if (resource.kind === 'subnet') {
      index.near(provider, account, region, resource.network).subnets.push(observation as Observation<ObservedSubnet>);
    } else if (resource.kind === 'address') {
      const domain = index.near(provider, resource.network_account ?? account, region, resource.network ?? '');
      domain.addresses.push(observation as Observation<ObservedAddress>);
    }
    yield;
  }
  return index.all.values();
}

/** Whether a domain is a default network that nobody has linked or mapped. It is reported as a single drift, without its contents. */
export function isUntouched({ network, mappedBy }: MappedDomain): boolean {
  return network?.resource.is_default === true && mappedBy === 'default';
}

class DomainIndex {
  readonly all = new Map<string, RoutingDomain>();
  /** Caches the last result, because the resources of one network often follow each other. */
  #last: RoutingDomain | undefined;

  add(provider: string, account: string, region: string, id: string): RoutingDomain {
    const key = keyOf(provider, account, region, id);
    let domain = this.all.get(key);
    if (!domain) {
      domain = { provider, account, region, id, network: undefined, subnets: [], addresses: [] };
      this.all.set(key, domain);
    }
    return domain;
  }

  /** Returns the domain of the network that a resource names: the network in the resource's region, or else a global network. */
  near(provider: string, account: string, region: string, id: string): RoutingDomain {
    const last = this.#last;
    if (last?.id === id && last.region === region && last.account === account && last.provider === provider) {
      return last;
    }
    const regional = this.all.get(keyOf(provider, account, region, id));
    const global = regional ? undefined : this.all.get(keyOf(provider, account, '', id));
    return (this.#last = regional ?? (global?.network ? global : this.add(provider, account, region, id)));
  }
}

function keyOf(provider: string, account: string, region: string, id: string): string {
  return `${provider}\0${account}\0${region}\0${id}`;
}
