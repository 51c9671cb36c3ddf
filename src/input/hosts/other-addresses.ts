import type { TextFormat } from '../format.ts';
import { addressesWithin } from '../spelling.ts';
import type { StaticHosts } from './static-hosts.ts';

/** An address that a configuration mentions outside of its hosts, such as a server in an option or the target of a DNS name. */
export interface OtherAddress {
  readonly line: number;
  readonly ip: string;
}

/** The comments of each format that has options. The first group matches a string, in which no comment can begin. */
const COMMENTS: Readonly<Partial<Record<TextFormat, RegExp>>> = {
  ansible: /("[^"\n]*")|(?<!\S)[#;].*/,
  dhcpd: /("[^"\n]*")|#.*/,
  dnsmasq: /("[^"\n]*")|(?<!\S)#.*/,
  kea: /("[^"\n]*")|(?:#|\/\/).*|\/\*[^]*?(?:\*\/|$)/,
  libvirt: /("[^"<\n]*")|<!--[^]*?(?:-->|$)/,
};

/** Finds the addresses that a reader has neither returned nor reported. It searches the text, because any option may have an address. */
export function otherAddressesIn(format: TextFormat, text: string, found: StaticHosts): OtherAddress[] {
  const comment = COMMENTS[format];
  if (!comment) return [];
  const reported = [
    ...found.hosts.map(({ ip }) => ip),
    ...found.networks.map(({ gateway = '' }) => gateway),
    ...found.skipped.map(({ reason }) => reason),
  ];
  const seen = new Set(reported.flatMap(addressesWithin));
  const others: OtherAddress[] = [];
  const lines = text
    .replaceAll(new RegExp(comment, 'g'), (match, quoted?: string) => quoted ?? match.replaceAll(/[^\n]/g, ''))
    .split('\n');
  for (const [index, content] of lines.entries()) {
    for (const ip of content.split(/[^\w.:]+/).flatMap(addressesWithin)) {
      if (!seen.has(ip)) others.push({ line: index + 1, ip });
      seen.add(ip);
    }
  }
  return others;
}
