// Finds the machines that serve a network by DHCP, and tells whether they are ready to serve all of it after it has grown.
import { isAddedRange } from '../../../core/pool/reservation/growth.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { HostReported, SubnetNeed } from '../host-state/events.ts';
import type { GuestAddressState, ReportedDhcpFault } from '../host-state/guests.ts';
import type { HostTable } from '../host-state/table.ts';

/**
 * Stands in for the host name of the machine that runs `serve --dnsmasq`, also in stored reservations. Unlike a real host name, it never
 * changes, and no agent can register under it.
 */
export const SERVER = 'the server of ippool';

/** The dnsmasq of `serve --dnsmasq`. */
export interface LocalDhcp {
  serves(id: string): boolean;
  /** See {@link DhcpServer.needs}. */
  needsOf(network: Network): readonly SubnetNeed[] | undefined;
  readonly faults: readonly Omit<ReportedDhcpFault, 'vrf'>[];
  /** Returns the problem with the DNS name of an address, if there is one. @param own all addresses of the VM that has `ip` */
  nameFaultAt(ip: string, own: readonly string[]): GuestAddressState['name_fault'];
  /** Reads the lease file. */
  leasedAddresses(): ReadonlySet<string>;
}

export interface DhcpServersOptions {
  readonly hosts: HostTable;
  readonly localDhcp?: LocalDhcp | undefined;
}

export interface DhcpServer {
  readonly name: string;
  /** What the server still needs before it can serve the whole network. Undefined if it has not reported on the current CIDR. */
  readonly needs: readonly SubnetNeed[] | undefined;
}

/**
 * Returns a network's DHCP servers: first the hosts, sorted by name, and then the service's own dnsmasq. Offline hosts are included, and
 * dead hosts are not.
 */
export function dhcpServersOf({ hosts, localDhcp }: DhcpServersOptions, network: Network): DhcpServer[] {
  const agents = hosts
    .sortedNamesServing(network.id)
    .map((name) => serverOf(name, network, reportedNeeds(hosts.all.get(name)?.report, network)));
  return localDhcp?.serves(network.id) ? [...agents, serverOf(SERVER, network, localDhcp.needsOf(network))] : agents;
}

export function isDhcpReady({ needs }: DhcpServer): boolean {
  return needs?.length === 0;
}

/** Describes what a host must still do about a network that has grown. */
export function growthProblems(network: Network, report: HostReported): string[] {
  const { cidr, cidrText, reservationIndex } = network;
  const { needs } = serverOf(report.name, network, reportedNeeds(report, network));
  const remedy = `Give the bridge's address the prefix length /${cidr.prefixLength}, and then restart dnsmasq`;
  if (needs?.includes('netmask')) return [`The network has grown to ${cidrText}, but the bridge has not. ${remedy}`];
  if (needs?.length === 0 || !reservationIndex.fromGrowth.some(isAddedRange)) return [];
  const cause = `The added range of ${cidrText} stays reserved until`;
  if (needs) return [`${cause} dnsmasq is restarted on this host`];
  return [`${cause} this host reports that it serves it. ${remedy}`];
}

function reportedNeeds(report: HostReported | undefined, { id, cidrText }: Network): DhcpServer['needs'] {
  return report?.subnets?.find(({ network, cidr }) => network === id && cidr === cidrText)?.needs;
}

function serverOf(name: string, network: Network, needs: DhcpServer['needs']): DhcpServer {
  return { name, needs: isRouted(network) ? needs?.filter((need) => need !== 'netmask') : needs };
}

/** Whether the hosts route to the guests, so that a bridge need not have an address with the netmask of the network. */
export function isRouted({ settings: { meta } }: Network): boolean {
  return meta?.point_to_point === true;
}
