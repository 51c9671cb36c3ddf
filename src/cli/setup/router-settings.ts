// A new network takes the guests of a bridge over from the router's DHCP server. They should keep what that server has told them.
import type { Network, NetworkRequest } from '../../client/client.ts';
import { nameserversIn } from '../../features/hypervisors/dnsmasq/configuration.ts';
import type { DhcpOffer } from '../../features/hypervisors/dnsmasq/discover.ts';
import { dnsName } from '../../base/net/host-name.ts';
import { isInRanges } from '../../base/net/range.ts';
import { findNetwork, withCurrentCidrs } from './networks.ts';
import type { SetupSegment } from './record.ts';

/** Older resolvers use only six domains, and the network's own comes first. */
const MAX_DOMAINS = 5;
/** A longer list could push the gateway and the DNS servers out of a DHCP reply. */
const MAX_LIST_LENGTH = 100;

/**
 * Adds the search domains of another DHCP server to the networks that setup is about to create. Its DNS servers are only named in a note,
 * because guests that ask them directly cannot resolve the names of VMs.
 */
export async function withRouterSettings(
  segment: SetupSegment,
  existing: readonly Network[],
  findOffers: (segment: SetupSegment) => Promise<readonly DhcpOffer[]>,
): Promise<{ segment: SetupSegment; notes: string[] }> {
  const isNew = ({ cidr }: NetworkRequest) => !findNetwork(existing, cidr, segment.vrf);
  const current = withCurrentCidrs(segment, existing).networks;
  if (!current.some(isNew)) return { segment, notes: [] };
  const offers = await findOffers(segment);
  const notes: string[] = [];
  const networks = current.map((request) => {
    const offer = isNew(request) ? offers.find(({ offered }) => isInRanges([request.cidr], offered)) : undefined;
    if (!offer) return request;
    const search_domains = offer.searchDomains
      .filter((domain) => domain !== dnsName(request.domain ?? undefined))
      .slice(0, MAX_DOMAINS)
      .filter((_, index, all) => all.slice(0, index + 1).join(' ').length <= MAX_LIST_LENGTH);
    if (search_domains.length > 0) {
      notes.push(
        `Like the clients of the DHCP server ${offer.server}, VMs search ${search_domains.join(', ')} for short names.`,
      );
    }
    notes.push(...dnsServerNotes(request, offer));
    return search_domains.length > 0 ? { ...request, search_domains } : request;
  });
  return { segment: { ...segment, networks }, notes };
}

function dnsServerNotes({ dns_servers }: NetworkRequest, { server, dnsServers }: DhcpOffer): string[] {
  const own = nameserversIn();
  if (dns_servers?.length || dnsServers.length === 0) return [];
  if (own.length > 0 && own.every((ip) => dnsServers.includes(ip))) return [];
  const theirs = dnsServers.join(' and ');
  return [
    `The DHCP server ${server} tells its clients to use ${theirs} for DNS, but VMs will ask this host, which forwards to ${own.join(' and ') || 'no server'}. ` +
      `To keep their queries going to ${theirs}, change this host's own DNS servers.`,
  ];
}
