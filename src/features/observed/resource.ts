/*
 * A provider or an agent reports `Resource`s, which this folder stores as `Observation`s. features/clouds/ compares them with the plan,
 * using the links and rules in records/. In both folders, "the plan" means the networks and allocations in ippool, and a "block" is one of
 * its networks or containers.
 */

// The provider-independent description of the resources of a cloud or hypervisor. These objects are stored unchanged, so you may add fields
// but never rename one. Addresses, CIDRs, and MAC addresses are in canonical form (net/), and lists are sorted, so that two reads of an
// unchanged resource are equal.

interface Named {
  /** The provider's own id. It is unique among the resources of its kind in one account and region, and never changes. */
  readonly id: string;
  readonly name?: string;
  /** Tags or labels. */
  readonly tags?: Readonly<Record<string, string>>;
}

/** A routing domain: a VPC, a network of Neutron or libvirt, a vnet of Proxmox, an interface of the host, a pool of AWS VPC IPAM. */
export interface ObservedNetwork extends Named {
  readonly kind: 'network';
  /** Empty if only its subnets have addresses, as in Google Cloud and Neutron. */
  readonly cidrs: readonly string[];
  /** The provider created this network automatically, as AWS does in every region. */
  readonly is_default?: true;
  /** The network is an IPAM pool: it only plans addresses and routes no traffic, so other networks lie inside it by design. */
  readonly is_pool?: true;
}

/** Prefixes from which interfaces get addresses. */
export interface ObservedSubnet extends Named {
  readonly kind: 'subnet';
  /** The ID of the subnet's network. That network is in the same account, and either in the same region or global. */
  readonly network: string;
  /** Usually one CIDR. A dual-stack subnet, or one with secondary ranges, has several; a half-created or half-deleted one may have none. */
  readonly cidrs: readonly string[];
  readonly gateway?: string;
  /** Addresses that the provider keeps for itself, such as the first four and the last one of a subnet of AWS. */
  readonly reserved?: readonly string[];
  /** The provider reserves the whole subnet for a service, such as proxies or NAT, so no VM can have an address in it. */
  readonly is_reserved?: true;
  readonly zone?: string;
}

/** An address that is in use. */
export interface ObservedAddress extends Named {
  readonly kind: 'address';
  readonly ip: string;
  /**
   * How the address was discovered. `interface`: a machine is configured with it. `lease`: a DHCP server has leased it. `neighbor`: it has
   * responded on the network. `static`: the account owns it, attached or not, as with an elastic IP.
   */
  readonly source: 'interface' | 'lease' | 'neighbor' | 'static';
  /** The ID of the address's network. Absent for a public address, and if the provider does not report the network. */
  readonly network?: string;
  /** The account that owns the network, if it differs from the address's account, as with a shared VPC. */
  readonly network_account?: string;
  readonly subnet?: string;
  readonly mac?: string;
  /** The ID of the VM that uses the address. */
  readonly vm?: string;
  readonly hostname?: string;
}

/** A VM that exists, whether it runs or not. */
export interface ObservedVm extends Named {
  readonly kind: 'vm';
}

export type Resource = ObservedNetwork | ObservedSubnet | ObservedAddress | ObservedVm;
export type ResourceKind = Resource['kind'];

/** The account and region of a resource. */
export interface Location {
  /** The key of an account, such as `aws:123456789012`, `gcp:shop`, or `onprem:ams1`. */
  readonly account: string;
  /** Empty if the provider has no regions, or if the resource is global. */
  readonly region: string;
}

/** A resource as ippool last saw it. */
export interface Observation<R extends Resource = Resource> extends Location {
  /** Identifies the observation in the API and in links. It is derived from the provider, location, kind, and ID. */
  readonly key: string;
  /** The name of the provider that reported or pushed the resource. */
  readonly provider: string;
  readonly resource: R;
  /** Milliseconds since 1970. */
  readonly first_seen: number;
  /** When the resource was first missing from a complete listing. Absent while the resource exists. */
  readonly stale_since?: number;
}

/** Read access to everything that providers have reported. */
export interface ObservedState {
  /**
   * Increases when a provider or its observations change, so that derived results can be cached. An agent's sighting that agrees with
   * ippool does not increase it.
   */
  readonly version: number;
  find(key: string): Observation | undefined;
  /** Returns all observations, including stale ones, except for the sightings of agents. */
  all(): Iterable<Observation>;
  /** Returns when the provider last reported the resource, in milliseconds since 1970. */
  lastSeen(observation: Observation): number;
  /** When the resources of a kind were last listed completely. Undefined if they never were; a missing resource may then still exist. */
  listedAt(provider: string, location: Location, kind: ResourceKind): number | undefined;
}
