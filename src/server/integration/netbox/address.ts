import { markOf } from '../../../core/own-labels.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { Network } from '../../../features/ipam/networks/networks.ts';
import { addressId } from './ids.ts';
import { gatewaysOf } from './prefixes.ts';

/** The description by which Proxmox marks a gateway. */
export const GATEWAY = 'gateway';

/** An IP address in NetBox's sense: an allocation, represented by its first address, or a gateway. */
export interface IpAddress {
  readonly network: Network;
  readonly offset: bigint;
  /** When the address was allocated, in milliseconds since 1970. For a gateway, it is 1 ms before the network was created. */
  readonly since: number;
  readonly description: string;
  /** In lower case, as NetBox stores it. */
  readonly dnsName: string;
  readonly status: string;
  readonly role: string;
  /** Undefined for a gateway. */
  readonly allocation?: LocatedAllocation['allocation'];
}

export function allocatedAddress({ network, allocation }: LocatedAllocation): IpAddress {
  const { description = '', hostname = '', meta } = allocation.attributes;
  const status = markOf(meta, 'netboxStatus') ?? 'active';
  const role = meta?.role ?? '';
  return {
    network,
    allocation,
    offset: allocation.offset,
    since: allocation.allocated_at,
    description,
    dnsName: hostname.toLowerCase(),
    status,
    role,
  };
}

export function gatewayAddress(network: Network, offset: bigint): IpAddress {
  // The time is part of the ID. It precedes the network's creation, so a later allocation of this address gets another ID.
  const since = network.created_at - 1;
  return { network, offset, since, description: GATEWAY, dnsName: '', status: 'active', role: '' };
}

export function gatewayAddresses(network: Network): IpAddress[] {
  return gatewaysOf(network).map((offset) => gatewayAddress(network, offset));
}

export function netboxIdOf({ network, offset, since }: IpAddress): number {
  return addressId(network, offset, since);
}
