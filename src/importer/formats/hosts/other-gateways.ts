import { formatAddress } from '../../../base/net/address.ts';
import type { TextFormat } from '../format.ts';
import { type Mention, mentionsIn } from '../mentions.ts';
import { addressesWithin } from '../spelling.ts';
import { withoutComments } from '../whole-text.ts';
import type { StaticHosts } from './static-hosts.ts';

/** The formats that only list hosts, and have no options. */
const HOST_LISTS: readonly TextFormat[] = ['ethers', 'hosts', 'hostsfile'];

/** The options of dnsmasq that give a name to an address. */
const NAMES_HOST = /^\s*(?:dhcp-host|host-record|address)\s*=/;

/** Finds the gateways that a reader has neither returned nor reported. It searches the text, because any option may name one. */
export function otherGatewaysIn(format: TextFormat, text: string, found: StaticHosts): Mention[] {
  if (HOST_LISTS.includes(format)) return [];

  const reported = [...found.networks.map(({ gateway = '' }) => gateway), ...found.skipped.map(({ reason }) => reason)];
  const seen = new Set(reported.flatMap(addressesWithin));
  const hosts = new Set(found.hosts.flatMap(({ ip }) => addressesWithin(ip)));
  const entries = new Set(found.hosts.flatMap(({ line, ip }) => addressesWithin(ip).map((each) => `${line} ${each}`)));
  const isNew = ({ line, range, gateway, text: content }: Mention) => {
    const ip = formatAddress(range.family, range.first);
    // The entry of a host does not say that the host is the router, whatever its name.
    if (entries.has(`${line} ${ip}`) || NAMES_HOST.test(content)) return false;
    return gateway !== undefined && !seen.has(ip) && (gateway === 'plain' || !hosts.has(ip));
  };

  return withoutComments(format, text)
    .split('\n')
    .flatMap((content, index) => mentionsIn(index + 1, content).filter(isNew));
}
