import { join } from 'node:path';
import { type Family, formatAddress, parseAddress } from '../net/address.ts';
import { type Cidr, formatCidr, parseCidr } from '../net/cidr.ts';
import { dnsName } from '../net/host-name.ts';
import { parseMac } from '../net/mac.ts';
import { netmaskOf } from '../net/netmask.ts';
import type { Entry, OwnFiles, Subnet } from './entry.ts';

// The text of dnsmasq's files; see dnsmasq(8). Every value is checked before it is written, so none can add a field or a line.

/**
 * A line for `dhcp-hostsdir`; undefined for an entry without a MAC.
 *
 * It has no host name, because dnsmasq reads some names as keywords (`ignore`) or lease times (`4711`, `12h`). `id:*` identifies
 * the guest by its MAC alone, because clones of one image send the same client ID. It sets no tag, because dnsmasq 2.90
 * crashes when it reloads a line whose tag it has used; the range sets the tag instead.
 */
export function dhcpLine({ ip, subnet, mac = '', isTemporary }: Entry): string | undefined {
  const checked = parseMac(mac);
  if (checked === undefined) return undefined;
  const address = subnet.cidr.family === 4 ? ip : `[${ip}]`;
  return `${checked},id:*,${address}${isTemporary ? ',2m' : ''}\n`;
}

/** The MAC of a line from {@link dhcpLine}. */
export function macIn(line = ''): string | undefined {
  return parseMac(line.split(',', 1)[0] ?? '');
}

/** A line for `hostsdir`; undefined without a name. @param names fully qualified; the first one gets the PTR record */
export function hostsLine(ip: string, names: readonly string[]): string | undefined {
  return names.length === 0 ? undefined : `${ip} ${names.join(' ')}\n`;
}

/** The names of a line from {@link hostsLine}. */
export function namesIn(line = ''): string[] {
  return line.trimEnd().split(' ').slice(1);
}

/** The lines of a subnet for `dhcp-optsdir`. */
export function optionLines(subnet: Subnet): string {
  const options = subnet.cidr.family === 4 ? ipv4Options(subnet) : ipv6Options(subnet);
  return options.map((option) => `tag:${tagOf(subnet.cidr)},${option}\n`).join('');
}

function ipv4Options({ gateway = '', dnsServers = [], domain, mtu, routes = [] }: Subnet): string[] {
  const router = addressesOf(4, [gateway]);
  const servers = addressesOf(4, dnsServers);
  const name = dnsName(domain);
  const hops = routes.filter(({ to, via }) => parseCidr(to)?.family === 4 && parseAddress(via)?.family === 4);
  // A client that gets routes ignores the router option (RFC 3442), so they must include the default route.
  const needsDefault = hops.length > 0 && !hops.some(({ to }) => to === '0.0.0.0/0');
  if (needsDefault) hops.push(...router.map((via) => ({ to: '0.0.0.0/0', via })));
  return [
    // Without a value, this keeps dnsmasq from announcing itself as the router.
    ['option:router', ...router].join(','),
    ...(servers.length === 0 ? [] : [`option:dns-server,${servers.join(',')}`]),
    ...(name === undefined ? [] : [`option:domain-name,${name}`, `option:domain-search,${name}`]),
    ...(mtu === undefined ? [] : [`option:mtu,${mtu}`]),
    ...(hops.length === 0
      ? []
      : [`option:classless-static-route,${hops.flatMap(({ to, via }) => [to, via]).join(',')}`]),
  ];
}

/** DHCPv6 has no options for a gateway, an MTU, or routes. */
function ipv6Options({ dnsServers = [], domain }: Subnet): string[] {
  const servers = addressesOf(6, dnsServers).map((server) => `[${server}]`);
  const name = dnsName(domain);
  return [
    ...(servers.length === 0 ? [] : [`option6:dns-server,${servers.join(',')}`]),
    ...(name === undefined ? [] : [`option6:domain-search,${name}`]),
  ];
}

/** A configuration file with everything except the interfaces. @param dir absolute */
export function configText(dir: string, subnets: readonly Subnet[], { pidFile, leasesFile }: OwnFiles = {}): string {
  const path = (name: string) => `"${join(dir, name).replaceAll(/["\\]/g, '\\$&')}"`;
  const lines = [
    '# Written by ippool, which overwrites any changes. dnsmasq reads this file only when it starts.',
    ...(pidFile === undefined ? [`pid-file=${path('pid')}`, 'no-hosts'] : []),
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
  ];
  return `${lines.join('\n')}\n`;
}

/** A static range, from which dnsmasq never picks an address by itself. Its tag selects the options of the subnet. */
function rangeLine(cidr: Cidr): string {
  const start = `dhcp-range=set:${tagOf(cidr)},${formatAddress(cidr.family, cidr.base)},static`;
  if (cidr.family === 4) return `${start},${netmaskOf(cidr.prefixLength)},1h`;
  if (cidr.prefixLength < 64) return `# ${formatCidr(cidr)} gets no DHCP: dnsmasq requires a /64 or a longer prefix.`;
  return `${start},${cidr.prefixLength},1h`;
}

function tagOf(cidr: Cidr): string {
  return `ippool-${formatCidr(cidr).replaceAll(/[:/]/g, '_')}`;
}

function addressesOf(family: Family, texts: readonly string[]): string[] {
  return texts.filter((text) => parseAddress(text)?.family === family);
}
