import type { Address } from '../../net/address.ts';
import type { Cidr } from '../../net/cidr.ts';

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
    /** It is not active: it need not exist yet, or any more. */
    readonly drain?: true;
    readonly meta?: {
      readonly account?: string;
      readonly region?: string;
      readonly labels?: Readonly<Record<string, string>>;
    };
  };
}

export interface DesiredAllocation {
  /** Its first address. */
  readonly ip: string;
  /** Empty: it has no VM. */
  readonly vm_id: string;
  readonly hostname: string | undefined;
  readonly mac: string | undefined;
  /** Several machines may use it: a range, a prefix, or a floating address. */
  readonly isShared: boolean;
  /** Milliseconds since 1970. */
  readonly allocated_at: number;
}

/** The plan, as far as it is compared with the real network. It may change between two calls. */
export interface DesiredState {
  find(id: string): DesiredBlock | undefined;
  /** Each with the number of its allocations. */
  networks(): Iterable<DesiredBlock & { readonly count: number }>;
  /** The block of a kind with exactly this CIDR. */
  findExact(kind: DesiredBlock['kind'], cidr: Cidr, vrf: string): DesiredBlock | undefined;
  /** A block that leaves no room for a new one of a kind, given that none has exactly this CIDR. */
  findConflict(kind: DesiredBlock['kind'], cidr: Cidr, vrf: string): DesiredBlock | undefined;
  findNetworkAt(address: Address, vrf: string): DesiredBlock | undefined;
  findAllocation(network: DesiredBlock, address: Address): DesiredAllocation | undefined;
  allocations(network: DesiredBlock): Iterable<DesiredAllocation>;
  /** Whether any owner could get an address now: it is not allocated, cooling, reserved, or excluded. */
  isFree(network: DesiredBlock, address: Address): boolean;
  isExcluded(network: DesiredBlock, address: Address): boolean;
}
