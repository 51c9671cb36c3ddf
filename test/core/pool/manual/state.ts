/*
 * This folder tests the service against a model of the manual. The model consists of this file, tables.ts, and calls.ts. It imports
 * nothing from src/, and changes only when the manual does. steps.ts makes random requests, and run.ts compares the results.
 * choice.test.ts compares tables.ts with the allocator alone, which is fast enough for rare combinations.
 *
 * The model has single addresses in networks whose settings stay the same. ../model.ts covers ranges of addresses, prefixes, and changes
 * of networks, below the API. It predicts addresses, errors, and the marks of leaks. Other facts are inputs of the tables, and are read
 * from the service before each step: the MAC, host, and position of a NIC, and ippool's own reservations, such as holds.
 * All times are in seconds.
 */

export interface Owner {
  /** Undefined for an allocation without a VM, or a reservation for nobody. */
  vm_id?: string;
  nic: string;
}

export interface Allocation extends Owner {
  readonly ip: string;
  mac?: string;
  host?: string;
  floating?: boolean;
  expiresAt?: number;
  missingSince?: number;
  /** The position of its NIC, if it was declared. */
  position?: number;
  /** Set while a container uses the address: `owned` if its DEL releases the address. */
  cni?: 'owned' | 'borrowed';
}

export interface Reservation extends Owner {
  readonly ips: readonly string[];
  readonly kind: 'user' | 'hold' | 'former_address';
  readonly expiresAt?: number;
  readonly addedAt?: number;
}

/** A cool-down or a sticky period, with the owner that has released the address. */
export interface Period extends Owner {
  readonly ip: string;
  readonly until: number;
}

export interface Pool {
  /** Undefined for the addresses outside all pools. */
  readonly name?: string;
  readonly ips: readonly string[];
  readonly strategy: 'round-robin' | 'lowest' | 'random';
  readonly cooldown: number;
  lastChoice?: string;
  /** The last choice before the current request, after which all of its searches begin. */
  cursor?: string;
}

/** Something that may use an address without an allocation. The sighting of a `doubtful` device is not credible. */
export interface Stranger {
  readonly kind: 'pin' | 'device' | 'doubtful' | 'static';
  readonly ip: string;
  readonly mac: string;
}

export interface Network {
  readonly name: string;
  /** Every address that a request can name, in ascending order. */
  readonly ips: readonly string[];
  /** The gateway and the exclusions. */
  readonly excluded: readonly string[];
  readonly outsideRanges: readonly string[];
  readonly servers: readonly string[];
  readonly fixedMacs: Readonly<Record<string, string>>;
  /** The default pool comes first. */
  readonly pools: readonly Pool[];
  readonly policy: 'refuse' | 'oldest';
  readonly stickySeconds: number;
  /** Whether each VM gets its own subnet. */
  readonly hasSubnets: boolean;
  strangers?: readonly Stranger[];
  allocations: Allocation[];
  reservations: Reservation[];
  cooling: Period[];
  sticky: Period[];
  /** The last release of each owner that has no address. */
  previous: (Allocation & { readonly releasedAt: number })[];
}

export interface Model {
  networks: Network[];
  now: number;
  /** In a cluster, round-robin may continue anywhere. */
  readonly isCluster: boolean;
  /** The rows of the first table that have yielded an address. */
  readonly usedRows: Set<string>;
  /** Settles a choice that the manual leaves open. */
  readonly anyOf: (allowed: readonly string[]) => string | undefined;
}

/** The message is the error code. */
export class Refusal extends Error {}

/** The only host that has an agent. */
export const AGENT = 'kvm';

export const isSameVm = (a: Owner, b: Owner): boolean => a.vm_id !== undefined && a.vm_id === b.vm_id;
export const isSameOwner = (a: Owner, b: Owner): boolean => isSameVm(a, b) && a.nic === b.nic;
export const networkOf = (model: Model, name: string): Network => model.networks.find((each) => each.name === name)!;
export const poolOf = (network: Network, ip: string): Pool => network.pools.find(({ ips }) => ips.includes(ip))!;
export const allocationsIn = (model: Model): Allocation[] => model.networks.flatMap((each) => each.allocations);
export const allocationsOf = (model: Model, vm: string): Allocation[] =>
  allocationsIn(model).filter(({ vm_id }) => vm_id === vm);
export const networkAround = (model: Model, ip: string): Network => model.networks.find(({ ips }) => ips.includes(ip))!;

export function copyOf(networks: readonly Network[]): Network[] {
  return networks.map((network) => ({
    ...network,
    pools: network.pools.map((pool) => ({ ...pool })),
    allocations: network.allocations.map((allocation) => ({ ...allocation })),
    reservations: [...network.reservations],
    cooling: [...network.cooling],
    sticky: [...network.sticky],
    previous: [...network.previous],
  }));
}
