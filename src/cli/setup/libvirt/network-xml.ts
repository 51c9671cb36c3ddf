// Binds the XML of a libvirt network to the agent's files: https://libvirt.org/formatnetwork.html
//
// A bound network has no DHCP range, but may have the <host> entries that were pinned since. Its dnsmasq includes the agent's
// ippool.conf, which has the static ranges.
import { join } from 'node:path';
import { parseXml, XmlElement, XmlText } from '@rgrove/parse-xml';
import { formatAddress } from '../../../base/net/address.ts';
import { firstHost, parseCidr } from '../../../base/net/cidr.ts';
import { below, escape } from '../../../base/linux/libvirt/definition.ts';
import { bindingOf, type SetupSegment } from '../record.ts';
import { restoreDhcp } from './former-dhcp.ts';

const NAMESPACE = 'http://libvirt.org/schemas/network/dnsmasq/1.0';

/** Without this option, libvirt tells guests only to autoconfigure IPv6 addresses (SLAAC), and most of them never ask DHCPv6. */
export const ANNOUNCE_DHCPV6 = 'enable-ra';

/** What setup needs to know beyond the provider's `parseNetworkXml`. */
export interface NetworkFacts {
  /** The forward mode, or `none` for an isolated network. */
  readonly forward: string;
  readonly domain: string | undefined;
  readonly hasDns: boolean;
  readonly hasNetworkBoot: boolean;
  /** The `<dhcp>` elements, by the address of their `<ip>`. */
  readonly dhcp: Readonly<Record<string, string>>;
  /** The dynamic ranges, each as `a-b`. */
  readonly ranges: readonly string[];
  /** The options of its dnsmasq. */
  readonly options: readonly string[];
}

export function networkFactsOf(xml: string): NetworkFacts {
  const root = parse(xml);
  const [forward] = below(root, 'forward');
  const dhcp = below(root, 'ip').flatMap((ip) => {
    return below(ip, 'dhcp').map((element) => [ip.attributes.address ?? '', format(element)] as const);
  });
  return {
    forward: forward ? (forward.attributes.mode ?? 'nat') : 'none',
    domain: below(root, 'domain')[0]?.attributes.name,
    hasDns: below(root, 'dns')[0]?.attributes.enable !== 'no',
    hasNetworkBoot: [...below(root, 'ip', 'tftp'), ...below(root, 'ip', 'dhcp', 'bootp')].length > 0,
    dhcp: Object.fromEntries(dhcp),
    ranges: below(root, 'ip', 'dhcp', 'range').map(({ attributes: { start = '', end = '' } }) => `${start}-${end}`),
    options: below(root, 'dnsmasq:options', 'dnsmasq:option').map(({ attributes }) => attributes.value ?? ''),
  };
}

/** The option with which a dnsmasq reads the agent's files. */
export function includeOption(folder: string): string {
  return `conf-file=${join(folder, 'ippool.conf')}`;
}

/** Returns the XML of a new, bound NAT network. The host gets the first address of each subnet. */
export function newXml(segment: SetupSegment): string {
  const { libvirt_network: name = '', bridge, networks } = segment;
  const domain = networks[0]?.domain;
  const cidrs = networks.flatMap(({ cidr }) => parseCidr(cidr) ?? []);
  const nat = cidrs.some(({ family }) => family === 6) ? [new XmlElement('nat', { ipv6: 'yes' })] : [];
  const root = new XmlElement('network', {}, [
    new XmlElement('name', {}, [new XmlText(name)]),
    new XmlElement('forward', { mode: 'nat' }, nat),
    // With STP, the bridge would drop a guest's first packets.
    new XmlElement('bridge', { name: bridge, stp: 'off', delay: '0' }),
    ...(domain ? [new XmlElement('domain', { name: domain, localOnly: 'yes' })] : []),
    ...cidrs.map((cidr) => {
      const address = formatAddress(cidr.family, firstHost(cidr));
      return new XmlElement('ip', { family: `ipv${cidr.family}`, address, prefix: String(cidr.prefixLength) });
    }),
  ]);
  if (domain) {
    // Without `dhcp-fqdn`, a dnsmasq with a domain also serves the short name of each lease, and compares all names with each other at
    // every new lease.
    const option = new XmlElement('dnsmasq:option', { value: 'dhcp-fqdn' });
    root.children.push(new XmlElement('dnsmasq:options', {}, [option]));
  }
  return boundXml(format(root), segment);
}

/** Replaces the name in a network's `<domain>` element. */
export function xmlWithDomain(xml: string, domain: string): string {
  const root = parse(xml);
  for (const element of below(root, 'domain')) element.attributes.name = domain;
  return format(root);
}

/** Whether the dnsmasq of a network reads the agent's files. */
export function includesAgentFiles(xml: string, segment: SetupSegment): boolean {
  return networkFactsOf(xml).options.includes(includeOption(bindingOf(segment).dnsmasq));
}

/**
 * Removes a network's own DHCP settings from its XML, and makes its dnsmasq read the agent's files. All other settings are kept, and so
 * are the `<host>` entries that were added after the network was first bound.
 */
export function boundXml(xml: string, segment: SetupSegment): string {
  const root = parse(unboundXml(xml, { ...segment, former_dhcp: {} }));
  if (includesAgentFiles(xml, segment)) {
    for (const dhcp of below(root, 'ip', 'dhcp')) remove(dhcp, below(dhcp, 'range'));
  } else {
    for (const ip of below(root, 'ip')) remove(ip, below(ip, 'dhcp'));
  }
  root.attributes['xmlns:dnsmasq'] = NAMESPACE;
  const [existing] = below(root, 'dnsmasq:options');
  const options = existing ?? new XmlElement('dnsmasq:options');
  if (!existing) root.children.push(options);
  for (const value of optionsOf(segment)) options.children.push(new XmlElement('dnsmasq:option', { value }));
  return format(root);
}

/** Reverses {@link boundXml}, and keeps any edits that were made since. */
export function unboundXml(xml: string, segment: SetupSegment): string {
  const root = parse(xml);
  for (const options of below(root, 'dnsmasq:options')) {
    const all = below(options, 'dnsmasq:option');
    remove(
      options,
      all.filter(({ attributes }) => optionsOf(segment).includes(attributes.value ?? '')),
    );
  }
  for (const [address, dhcp] of Object.entries(segment.former_dhcp ?? {})) {
    restoreDhcp(below(root, 'ip'), address, parse(dhcp));
  }
  return format(root);
}

/** The options that a bound network gives its dnsmasq. */
export function optionsOf(segment: SetupSegment): string[] {
  const hasIpv6 = segment.networks.some(({ cidr }) => cidr.includes(':'));
  return [includeOption(bindingOf(segment).dnsmasq), ...(hasIpv6 ? [ANNOUNCE_DHCPV6] : [])];
}

function parse(xml: string): XmlElement {
  const { root } = parseXml(xml);
  if (!root) throw new Error('The definition of the network is empty');
  return root;
}

function format({ name, attributes, children }: XmlElement): string {
  const pairs = Object.entries(attributes).map(([key, value]) => ` ${key}="${escape(value)}"`);
  const content = children.map((child) => {
    if (child instanceof XmlElement) return format(child);
    return child instanceof XmlText ? escape(child.text) : '';
  });
  return `<${name}${pairs.join('')}>${content.join('')}</${name}>`;
}

function remove(parent: XmlElement, elements: readonly unknown[]): void {
  parent.children = parent.children.filter((child) => !elements.includes(child));
}
