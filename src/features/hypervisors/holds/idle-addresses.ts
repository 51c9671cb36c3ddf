import type { Allocation } from '../../../core/pool/allocation/allocation.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { HostTable } from '../host-state/table.ts';
import { placedOn } from '../../../core/pool/decide/host.ts';

/** Whether a host is configured to run alongside another DHCP server in a network (`keep_dhcp`). */
export function keepsDhcp(hosts: HostTable, name: string, { id }: Pick<Network, 'id'>): boolean {
  return hosts.all.get(name)?.report.settings?.some(({ network, keep_dhcp }) => network === id && keep_dhcp) === true;
}

/**
 * Whether an address is idle: no host reports a booting or running guest with it. If an idle address lies outside the network's ranges, a
 * router may lease it to another device.
 */
export function isIdle(hosts: HostTable, network: Network, { offset, attributes }: Allocation): boolean {
  const mayRunIt = (name: string) =>
    attributes.host === undefined ? hosts.serves(name, network.id) : placedOn(attributes).includes(name);
  return !hosts.namesRunning({ vrf: network.vrf, ip: network.ipAt(offset) }).some(mayRunIt);
}

/**
 * Whether a router's DHCP server may give an allocated address to another device: a host of the network has `keep_dhcp`, the address lies
 * outside the network's ranges, and its guest is not running.
 */
export function isLeftToRouter(hosts: HostTable, network: Network, allocation: Allocation): boolean {
  if (network.assignable.isInRanges({ first: allocation.offset, last: allocation.last })) return false;
  return hosts.isDhcpKept(network.id) && isIdle(hosts, network, allocation);
}
