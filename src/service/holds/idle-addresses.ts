import type { Allocation } from '../../pool/allocation/allocation.ts';
import type { Network } from '../../pool/network/network.ts';
import type { HostTable } from '../../system/hosts/table.ts';
import { placedOn } from './serving-hosts.ts';

/** Whether a host is configured to run alongside another DHCP server in a network (`keep_dhcp`). */
export function keepsDhcp(hosts: HostTable, name: string, { id }: Pick<Network, 'id'>): boolean {
  return hosts.all.get(name)?.report.settings?.some(({ network, keep_dhcp }) => network === id && keep_dhcp) === true;
}

/**
 * Whether an address is idle: no host reports a booting or running guest with it. If an idle address lies outside the network's ranges, a
 * router may lease it to another device.
 */
export function isIdle(hosts: HostTable, network: Network, { offset, attributes }: Allocation): boolean {
  const place = { vrf: network.vrf, ip: network.ipAt(offset) };
  const names = attributes.host === undefined ? hosts.namesServing(network.id) : placedOn(attributes);
  return !names.some((name) => {
    const guest = hosts.isDead(name) ? undefined : hosts.guests.get(name)?.at(place)?.guest;
    return guest === 'booting' || guest === 'running';
  });
}

/**
 * Whether a router's DHCP server may give an allocated address to another device: a host of the network has `keep_dhcp`, the address lies
 * outside the network's ranges, and its guest is not running.
 */
export function isLeftToRouter(hosts: HostTable, network: Network, allocation: Allocation): boolean {
  if (network.assignable.isInRanges({ first: allocation.offset, last: allocation.last })) return false;
  const names = hosts.namesServing(network.id);
  return names.some((name) => keepsDhcp(hosts, name, network)) && isIdle(hosts, network, allocation);
}
