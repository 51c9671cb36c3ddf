import { bisect } from '../../../base/collections/bisect.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { HostTable } from '../host-state/table.ts';

/**
 * The maximum number of other hosts that a guest gets as resolvers. glibc uses only three resolvers, and the first is the guest's own host.
 */
const MAX_OTHERS = 2;

/**
 * Returns the addresses of other hosts whose dnsmasq resolves the names of a network. A guest that migrates keeps its resolvers until
 * it renews its lease, so its former host must not be its only resolver. Each host gets the hosts that follow it in name order, which
 * spreads the load. Whether they are online is ignored, because that would change long before a lease is renewed.
 */
export function otherResolversOf(hosts: HostTable, name: string, network: Network): string[] {
  const addressesOf = (host: string) => hosts.all.get(host)?.report.addresses ?? [];
  const names = hosts.sortedNamesServing(network.id);
  const resolvers: string[] = [];
  // Hosts may share an address, such as that of an anycast gateway.
  const isUsable = (ip: string) =>
    network.offsetOf(ip) !== undefined && !addressesOf(name).includes(ip) && !resolvers.includes(ip);
  const start = bisect(names, (each) => each > name);
  for (let step = 0; step < names.length && resolvers.length < MAX_OTHERS; step++) {
    const ip = addressesOf(names[(start + step) % names.length] ?? name).find(isUsable);
    if (ip !== undefined) resolvers.push(ip);
  }
  return resolvers;
}

/**
 * Returns the resolvers that DHCP announces in a network without DNS servers: the guest's host, if it has an address there, then
 * others.
 */
export function defaultResolversOf(hosts: HostTable, host: string | undefined, network: Network): string[] {
  const name = host !== undefined && hosts.serves(host, network.id) ? host : '';
  const own = hosts.all.get(name)?.report.addresses?.find((ip) => network.offsetOf(ip) !== undefined);
  return [...(own === undefined ? [] : [own]), ...otherResolversOf(hosts, name, network)];
}
