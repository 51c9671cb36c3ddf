import { formatAddress } from '../../../base/net/address.ts';
import type { TextFormat } from '../format.ts';
import { type Mention, mentionsIn } from '../mentions.ts';
import { addressesWithin } from '../spelling.ts';
import type { StaticHosts } from './static-hosts.ts';

/** The comments of each format that has options. The first group matches a string, in which no comment can begin. */
const COMMENTS: Readonly<Partial<Record<TextFormat, RegExp>>> = {
  ansible: /("[^"\n]*")|(?<!\S)[#;].*/,
  dhcpd: /("[^"\n]*")|#.*/,
  dnsmasq: /("[^"\n]*")|(?<!\S)#.*/,
  kea: /("[^"\n]*")|(?:#|\/\/).*|\/\*[^]*?(?:\*\/|$)/,
  libvirt: /("[^"<\n]*")|<!--[^]*?(?:-->|$)/,
};

/** Finds the addresses that a reader has neither returned nor reported. It searches the text, because any option may have an address. */
export function otherAddressesIn(format: TextFormat, text: string, found: StaticHosts): Mention[] {
  const comment = COMMENTS[format];
  if (!comment) return [];
  const reported = [...found.networks.map(({ gateway = '' }) => gateway), ...found.skipped.map(({ reason }) => reason)];
  const seen = new Set(reported.flatMap(addressesWithin));
  const hosts = new Set(found.hosts.flatMap(({ ip }) => addressesWithin(ip)));
  const isNew = ({ range, gateway }: Mention) => {
    const ip = formatAddress(range.family, range.first);
    // The entry of a host does not say that the host is the router.
    return !seen.has(ip) && (gateway === 'plain' || !hosts.has(ip));
  };
  return text
    .replaceAll(new RegExp(comment, 'g'), (match, quoted?: string) => quoted ?? match.replaceAll(/[^\n]/g, ''))
    .split('\n')
    .flatMap((content, index) => mentionsIn(index + 1, content).filter(isNew));
}
