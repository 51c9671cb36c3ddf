import type { Address } from '../../base/net/address.ts';
import type { Cidr } from '../../base/net/cidr.ts';

/** A network or container of the plan. */
export interface DesiredBlock {
  readonly kind: 'network' | 'container';
  readonly id: string;
  readonly vrf: string;
  readonly cidr: Cidr;
  readonly cidrText: string;
  readonly gatewayText?: string | undefined;
  /** Milliseconds since 1970. */
  readonly created_at: number;
  readonly settings: {
    readonly name?: string;
    /** Set if the block is not active. The provider then need not have it yet, or may already have deleted it. */
    readonly drain?: true;
    readonly meta?: {
      readonly account?: string;
      readonly region?: string;
      readonly labels?: Readonly<Record<string, string>>;
    };
  };
}

export interface DesiredAllocation {
  /** The first address of the allocation. */
  readonly ip: string;
  /** Empty if the allocation has no VM. */
  readonly vm_id: string;
  readonly hostname: string | undefined;
  readonly mac: string | undefined;
  /** The host on which the VM runs, if that is known. */
  readonly host: string | undefined;
  /** Whether several machines may use the allocation, which is true of a range, a prefix, or a floating address. */
  readonly isShared: boolean;
  /** Milliseconds since 1970. */
  readonly allocated_at: number;
}

/** The view of the plan that is compared with the real network. The plan may change between two calls. */
export interface DesiredState {
  find(id: string): DesiredBlock | undefined;
  /** Returns all networks, each with its number of allocations. */
  networks(): Iterable<DesiredBlock & { readonly count: number }>;
  /** The block of a kind with exactly this CIDR. */
  findExact(kind: DesiredBlock['kind'], cidr: Cidr, vrf: string): DesiredBlock | undefined;
  /** Returns a block that would conflict with a new block of this kind and CIDR. Assumes that no block has exactly this CIDR. */
  findConflict(kind: DesiredBlock['kind'], cidr: Cidr, vrf: string): DesiredBlock | undefined;
  findNetworkAt(address: Address, vrf: string): DesiredBlock | undefined;
  findAllocation(network: DesiredBlock, address: Address): DesiredAllocation | undefined;
  allocations(network: DesiredBlock): Iterable<DesiredAllocation>;
  /** Whether any owner could get an address now: it is not allocated, cooling, reserved, or excluded. */
  isFree(network: DesiredBlock, address: Address): boolean;
  isExcluded(network: DesiredBlock, address: Address): boolean;
}
