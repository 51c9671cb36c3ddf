import { join } from 'node:path';
import { formatAddress } from '../../../base/net/address.ts';
import { type Cidr, formatCidr, lastHost } from '../../../base/net/cidr.ts';
import { parseMac } from '../../../base/net/mac.ts';
import { netmaskOf } from '../../../base/net/netmask.ts';
import { reverseZonesOf } from '../../../base/net/reverse-name.ts';
import { type DnsmasqEntry, type DnsmasqSubnet, type OwnSettings, routedGatewayOf } from './entry.ts';
import { isLeaseLabel } from './lease-labels.ts';
import { defaultPidFile } from './process.ts';
import { tagOf } from './tags.ts';

// The text of dnsmasq's files; see dnsmasq(8). Every value is checked or quoted, so none can add a field or a line.

/**
 * A line for `dhcp-hostsdir`; undefined for an entry without a MAC.
 *
 * It has no host name, because dnsmasq reads some names as keywords (`ignore`) or lease times (`4711`, `12h`). `id:*` identifies
 * the guest by its MAC alone, because clones of one image send the same client ID. It sets no tag; see {@link ./tags.ts}. The lease
 * time is here, because a change of the range would need a restart.
 */
export function dhcpLine({ ip, subnet, mac = '', isTemporary }: DnsmasqEntry): string | undefined {
  const checked = parseMac(mac);
  if (checked === undefined) return undefined;
  const address = subnet.cidr.family === 4 ? ip : `[${ip}]`;
  const lease = isTemporary ? '2m' : subnet.dhcp_lease_seconds;
  return `${checked},id:*,${address}${lease === undefined ? '' : `,${lease}`}\n`;
}

/** The MAC of a line from {@link dhcpLine}. */
export function macInDhcpLine(line = ''): string | undefined {
  return parseMac(line.split(',', 1)[0] ?? '');
}

/** A line for `hostsdir`; undefined without a name. @param names fully qualified; the first one gets the PTR record */
export function hostsLine(ip: string, names: readonly string[]): string | undefined {
  return names.length === 0 ? undefined : `${ip} ${names.join(' ')}\n`;
}

/** The names of a line from {@link hostsLine}, without a lease label. */
export function namesInHostsLine(line = ''): string[] {
  return line
    .trimEnd()
    .split(' ')
    .slice(1)
    .filter((name) => !isLeaseLabel(name));
}

/**
 * Returns the main part of the configuration file, without the interfaces and the `servers-file` and `conf-file` lines.
 *
 * @param dir an absolute path
 */
export function configText(
  dir: string,
  subnets: readonly DnsmasqSubnet[],
  { pidFile, leasesFile, localDomain, hasLocalReverse }: OwnSettings = {},
): string {
  const path = (name: string) => quoteForDnsmasq(join(dir, name));
  const lines = [
    '# Written by ippool, which overwrites any changes. dnsmasq reads this file only when it starts.',
    ...(pidFile === undefined ? [`pid-file=${quoteForDnsmasq(defaultPidFile(dir))}`, 'no-hosts'] : []),
    ...(leasesFile === undefined ? [`dhcp-leasefile=${path('leases')}`] : []),
    `dhcp-hostsdir=${path('dhcp')}`,
    `dhcp-optsdir=${path('options')}`,
    `hostsdir=${path('hosts')}`,
    'dhcp-authoritative',
    '# The default is 1000.',
    'dhcp-lease-max=1000000',
    '# Leave the clients of other DHCP servers alone.',
    'dhcp-ignore=tag:!known',
    '# Guests cannot choose their DNS names.',
    'dhcp-ignore-names',
    ...subnets.map(({ cidr }) => rangeLine(cidr)).sort(),
    ...subnets.flatMap(sharedNetworkLine).sort(),
    ...(localDomain === undefined ? [] : [`local=/${localDomain}/`]),
    ...(hasLocalReverse ? subnets.flatMap(({ cidr }) => reverseZonesOf(cidr)) : [])
      .map((zone) => `server=/${zone}/`)
      .sort(),
  ];
  return `${lines.join('\n')}\n`;
}

/** Returns the local domain of a text from {@link configText}. */
export function localDomainIn(config = ''): string | undefined {
  return /^local=\/(.+)\/$/m.exec(config)?.[1];
}

export function serversFileLine(path: string): string {
  return `servers-file=${quoteForDnsmasq(path)}\n`;
}

export function includeLine(path: string): string {
  return `conf-file=${quoteForDnsmasq(path)}\n`;
}

/** A static range, from which dnsmasq never picks an address by itself. Its tag selects the options of the subnet. */
function rangeLine(cidr: Cidr): string {
  const start = `dhcp-range=set:${tagOf(cidr)},${formatAddress(cidr.family, cidr.base)},static`;
  if (cidr.family === 4) return `${start},${netmaskOf(cidr.prefixLength)},1h`;
  if (cidr.prefixLength < 64) return `# ${formatCidr(cidr)} gets no DHCP: dnsmasq requires a /64 or a longer prefix.`;
  return `${start},${cidr.prefixLength},1h`;
}

/** Makes dnsmasq serve a routed subnet if this host has the address of its gateway. */
function sharedNetworkLine(subnet: DnsmasqSubnet): string[] {
  const gateway = routedGatewayOf(subnet);
  return gateway === undefined ? [] : [`shared-network=${gateway},${formatAddress(4, lastHost(subnet.cidr))}`];
}

/** Quotes any text so that dnsmasq reads it as a single value. */
export function quoteForDnsmasq(text: string): string {
  return `"${text.replaceAll(/["\\]/g, '\\$&').replaceAll('\n', '\\n')}"`;
}
