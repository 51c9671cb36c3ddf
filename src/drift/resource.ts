// What a cloud or a hypervisor has, in words that are the same for all of them. These objects are stored as they are: add
// members, and never rename one. Addresses, CIDRs, and MAC addresses are canonical text (net/); lists are sorted, so that two
// readings of an unchanged resource are equal.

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
  /** The provider made it by itself, as AWS does in every region. */
  readonly is_default?: true;
  /** It plans addresses and routes none, so that other networks lie in it by design. */
  readonly is_pool?: true;
}

/** Prefixes from which interfaces get addresses. */
export interface ObservedSubnet extends Named {
  readonly kind: 'subnet';
  /** The id of its network, which is in the same account: in the same region, or in none. */
  readonly network: string;
  /** At least one; more with a second family, or with secondary ranges. */
  readonly cidrs: readonly string[];
  readonly gateway?: string;
  /** Addresses that the provider keeps for itself, such as the first four and the last one of a subnet of AWS. */
  readonly reserved?: readonly string[];
  /** The provider keeps all of it for a service, such as proxies or NAT, so that no VM can have an address in it. */
  readonly is_reserved?: true;
  readonly zone?: string;
}

/** An address that is in use. */
export interface ObservedAddress extends Named {
  readonly kind: 'address';
  readonly ip: string;
  /**
   * How it is known: `interface`, a machine is configured with it; `lease`, a DHCP server has given it out; `neighbor`, it has
   * responded on the wire; `static`, the account holds it, attached or not, such as an elastic address.
   */
  readonly source: 'interface' | 'lease' | 'neighbor' | 'static';
  /** The id of its network; absent for a public address, and where the provider does not tell. */
  readonly network?: string;
  /** The account of that network, if it is another one, as with a shared VPC. */
  readonly network_account?: string;
  readonly subnet?: string;
  readonly mac?: string;
  /** The id of the VM that has it. */
  readonly vm?: string;
  readonly hostname?: string;
}

/** A VM that exists, whether it runs or not. */
export interface ObservedVm extends Named {
  readonly kind: 'vm';
}

export type Resource = ObservedNetwork | ObservedSubnet | ObservedAddress | ObservedVm;
export type ResourceKind = Resource['kind'];

/** Where resources are. */
export interface Location {
  /** The key of an account, such as `aws:123456789012`, `gcp:shop`, or `onprem:ams1`. */
  readonly account: string;
  /** Empty where the provider has no regions, or for what is in all of them. */
  readonly region: string;
}

/** A resource as ippool last saw it. */
export interface Observation<R extends Resource = Resource> extends Location {
  /** Names it in the API and in links. It follows from provider, location, kind, and id. */
  readonly key: string;
  /** The name under which its provider was added, or under which it was pushed. */
  readonly provider: string;
  readonly resource: R;
  /** Milliseconds since 1970. */
  readonly first_seen: number;
  /** When a complete listing first missed it; absent: it is there. */
  readonly stale_since?: number;
}

/** All that is known of the real network. */
export interface ObservedState {
  /** Rises with every change, so that what follows from the state can be cached. The expected sightings of agents do not raise it. */
  readonly version: number;
  find(key: string): Observation | undefined;
  /** Including those that are stale, but not the sightings of agents. */
  all(): Iterable<Observation>;
  /** When its provider last reported it; milliseconds since 1970. */
  lastSeen(observation: Observation): number;
  /** When the resources of a kind were last listed completely; undefined: never, so that the absence of one means nothing. */
  listedAt(provider: string, location: Location, kind: ResourceKind): number | undefined;
}
