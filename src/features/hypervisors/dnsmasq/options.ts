import { dhcp4SettingsOf, dhcp6SettingsOf, encodeRoutes } from '../guest/dhcp.ts';
import { MAX_HOST_NAME_LENGTH } from '../guest/names.ts';
import { type GuestRoute, isDefault, linkRouteTo } from '../guest/settings.ts';
import { parseAddress } from '../../../base/net/address.ts';
import { type Cidr, parseCidr } from '../../../base/net/cidr.ts';
import { dnsName } from '../../../base/net/host-name.ts';
import { parseMac } from '../../../base/net/mac.ts';
import type { DnsmasqEntry, DnsmasqSubnet } from './entry.ts';
import { quoteForDnsmasq } from './format.ts';
import { hexByte, HTTP_BOOT_TAG, tagOf, tagsOfMac, UEFI_TAG } from './tags.ts';

// The lines for `dhcp-optsdir`; see dnsmasq(8). Every value is checked or quoted, so none can add a field or a line.

/** The maximum length of an option's value. dnsmasq limits a line to 1024 characters, including the tags and the option's name. */
const MAX_VALUE_LENGTH = 860;
const ALL_ONES = '255.255.255.255';
/** The vendor class that UEFI firmware expects when it boots by HTTP. It ignores a boot file that comes without this class. */
const HTTP_CLASS = 'HTTPClient';

/** Whether the boot file for UEFI is an HTTP or HTTPS URL. Only for IPv4: dnsmasq encodes a DHCPv6 vendor class incorrectly. */
export function bootsByHttp({ cidr, boot_file, boot_file_uefi }: DnsmasqSubnet): boolean {
  return cidr.family === 4 && /^https?:\/\//i.test(boot_file_uefi ?? boot_file ?? '');
}

/** The options of all guests in a subnet. @param tags select the subnet */
export function optionLines(subnet: DnsmasqSubnet, tags = [tagOf(subnet.cidr)]): string {
  return linesOf(tags, subnet.cidr.family === 4 ? ipv4Options(subnet) : ipv6Options(subnet));
}

/**
 * Returns the options of one NIC, or undefined if it has none.
 *
 * @param formerCidrs old CIDRs by which dnsmasq may still know its subnet
 * @param tags select its subnet
 */
export function nicOptionLines(
  entry: DnsmasqEntry,
  formerCidrs: readonly Cidr[],
  tags = [tagOf(entry.subnet.cidr)],
): string | undefined {
  const names = [tags, ...formerCidrs.map((cidr) => [tagOf(cidr)])].map((each) => hostNameLine(entry, each));
  return [defaultRouteLines(entry), ...names].join('') || undefined;
}

/**
 * Returns the option that tells a guest its host name, without the network's domain. The name cannot go into the guest's DHCP line, where
 * it would become a DNS name outside the domain.
 */
function hostNameLine(
  { subnet, name, aliases, mac = '' }: DnsmasqEntry,
  subnetTags: readonly string[],
): string | undefined {
  const given = dnsName(name) ?? '';
  const domain = dnsName(subnet.domain);
  const checked = parseMac(mac);
  if (checked === undefined || subnet.cidr.family === 6) return undefined;
  // Without a domain, dnsmasq sends the first name in `hostsdir` by itself, even if that is an alias.
  const maySendAlias = domain === undefined && aliases !== undefined && aliases.length > 0;
  if (domain === undefined && !given.includes('.') && !maySendAlias) return undefined;
  const short = domain !== undefined && given.endsWith(`.${domain}`) ? given.slice(0, -domain.length - 1) : given;
  const tags = [...subnetTags, ...tagsOfMac(checked)];
  if (short !== '' && short.length <= MAX_HOST_NAME_LENGTH) return linesOf(tags, [`12,${quoteForDnsmasq(short)}`]);
  // An empty option stops dnsmasq from sending an alias as the host name, possibly shortened by its own `domain` setting.
  return aliases?.length ? linesOf(tags, ['12']) : undefined;
}

/** Returns the options that withhold the default route from a NIC, if needed. dnsmasq prefers them to options with a range's tag. */
function defaultRouteLines({ subnet, mac = '', defaultRoute }: DnsmasqEntry): string | undefined {
  if (defaultRoute !== 'withheld' || subnet.cidr.family === 6) return undefined;
  const { router, routes } = dhcp4SettingsOf(subnet);
  const checked = parseMac(mac);
  const hop = router ?? routes.find(isDefault)?.via;
  if (hop === undefined || checked === undefined) return undefined;
  const others = routes.filter((route) => !isDefault(route));
  // The subnet's routes can be overridden only by another list of routes, which cannot be empty.
  if (routes.length > 0 && others.length === 0) others.push(linkRouteTo(hop));
  return linesOf(tagsOfMac(checked), ['option:router', ...routesOption(others)]);
}

function ipv4Options(subnet: DnsmasqSubnet): string[] {
  const { router, routes, dnsServers, domains, ntpServers, mtu, bootServer } = dhcp4SettingsOf(subnet);
  const { cidr, domain, point_to_point } = subnet;
  return [
    ...option('option:server-ip-address', addresses([bootServer])),
    ...option('option:tftp-server', addresses([bootServer])),
    ...bootFileOptions(subnet),
    ...(bootsByHttp(subnet) ? [`tag:${HTTP_BOOT_TAG},60,${quoteForDnsmasq(HTTP_CLASS)}`] : []),
    ...option('option:ntp-server', addresses(ntpServers)),
    // Without a value, this keeps dnsmasq from announcing itself as the router.
    ['option:router', ...addresses([router])].join(','),
    ...option('option:dns-server', addresses(dnsServers)),
    ...option('option:domain-name', [dnsName(domain)]),
    ...option('option:domain-search', domains),
    ...option('option:mtu', [mtu?.toString()]),
    // dnsmasq fills a message from the last option to the first, and the routes need the most room.
    ...routesOption(routes),
    ...(point_to_point ? [`option:netmask,${ALL_ONES}`] : []),
    // These prefixes have no broadcast address (RFC 3021). dnsmasq would send their last address, and has no name for this option.
    ...(point_to_point || cidr.prefixLength >= 31 ? [`28,${ALL_ONES}`] : []),
  ];
}

function ipv6Options(subnet: DnsmasqSubnet): string[] {
  const { dnsServers, domains, ntpServers, bootUrl } = dhcp6SettingsOf(subnet);
  const bracketed = (ips: readonly string[]) => addresses(ips).map((ip) => `[${ip}]`);
  return [
    ...option('option6:dns-server', bracketed(dnsServers)),
    ...option('option6:domain-search', domains),
    // Send both NTP options, because dhclient asks only for the older one, `sntp-server`.
    ...option('option6:ntp-server', bracketed(ntpServers)),
    ...option('option6:sntp-server', bracketed(ntpServers)),
    ...option('option6:bootfile-url', [bootUrl && quoteForDnsmasq(bootUrl)]),
  ];
}

function bootFileOptions({ boot_file, boot_file_uefi }: DnsmasqSubnet): string[] {
  const optionFor = (tag: string, file?: string) =>
    option(`${tag}option:bootfile-name`, [file && quoteForDnsmasq(file)]);
  if (boot_file_uefi === undefined) return optionFor('', boot_file);
  return [...optionFor(`tag:!${UEFI_TAG},`, boot_file), ...optionFor(`tag:${UEFI_TAG},`, boot_file_uefi)];
}

function routesOption(all: readonly GuestRoute[]): string[] {
  const routes = all.filter(({ to, via }) => parseCidr(to)?.family === 4 && parseAddress(via)?.family === 4);
  const values = routes.flatMap(({ to, via }) => [to, via]);
  const isLong = values.join(',').length > MAX_VALUE_LENGTH;
  return option('option:classless-static-route', isLong ? [encodeRoutes(routes).map(hexByte).join(':')] : values);
}

/** Formats an option as a list of one line, or as an empty list if it has no value. */
function option(name: string, values: readonly (string | undefined)[]): string[] {
  const present = values.filter((value) => value !== undefined);
  return present.length === 0 ? [] : [[name, ...present].join(',')];
}

function addresses(texts: readonly (string | undefined)[]): string[] {
  return texts.flatMap((text = '') => (parseAddress(text) ? text : []));
}

function linesOf(tags: readonly string[], options: readonly string[]): string {
  const condition = tags.map((tag) => `tag:${tag},`).join('');
  return options.map((each) => `${condition}${each}\n`).join('');
}
