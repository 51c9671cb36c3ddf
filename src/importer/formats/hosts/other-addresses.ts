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
  const reported = [
    ...found.hosts.map(({ ip }) => ip),
    ...found.networks.map(({ gateway = '' }) => gateway),
    ...found.skipped.map(({ reason }) => reason),
  ];
  const seen = new Set(reported.flatMap(addressesWithin));
  return text
    .replaceAll(new RegExp(comment, 'g'), (match, quoted?: string) => quoted ?? match.replaceAll(/[^\n]/g, ''))
    .split('\n')
    .flatMap((content, index) =>
      mentionsIn(index + 1, content).filter(({ range }) => !seen.has(formatAddress(range.family, range.first))),
    );
}
