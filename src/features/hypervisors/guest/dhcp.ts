import { BITS, formatAddress } from '../../../base/net/address.ts';
import type { Cidr } from '../../../base/net/cidr.ts';
import { dnsName } from '../../../base/net/host-name.ts';
import {
  defaultNicOf,
  defaultRoutesOf,
  familyOf,
  type GuestNetworkSettings,
  type GuestNic,
  type GuestRoute,
  interfaceSettingsOf,
  isDefault,
  isPrimary,
  linkRouteTo,
  type NicAddress,
  offersDefault,
  type WarnAboutGuest,
} from './settings.ts';

// Computes the network settings that DHCP can deliver. dnsmasq/ writes them to its configuration, and the service warns about the rest.

export interface GuestNetwork extends GuestNetworkSettings {
  readonly cidr: Cidr;
  /** Other hosts that resolve the same names. */
  readonly other_resolvers?: readonly string[] | undefined;
}

/** The settings that DHCPv4 and DHCPv6 share. All addresses are of the network's family. */
interface DhcpSettings {
  /** If the list is empty, dnsmasq announces itself. */
  readonly dnsServers: readonly string[];
  readonly domains: readonly string[];
  readonly ntpServers: readonly string[];
  readonly bootServer: string | undefined;
}

interface Dhcp4Settings extends DhcpSettings {
  readonly router: string | undefined;
  /** A client that gets routes ignores the router (RFC 3442), so they include the default route. */
  readonly routes: readonly GuestRoute[];
  readonly mtu: number | undefined;
}

interface Dhcp6Settings extends DhcpSettings {
  readonly bootUrl: string | undefined;
}

/**
 * How DHCP treats an address of a VM that has a primary NIC: `chosen` if its network provides the default route, and `withheld` if
 * another NIC does.
 */
export type DefaultRoute = 'chosen' | 'withheld';

/** The length of an option is one byte, and dnsmasq does not split long options. */
const MAX_OPTION_BYTES = 255;
/** Many clients accept no larger message, and no smaller MTU. */
const MIN_MESSAGE_BYTES = 576;

const ignore: WarnAboutGuest = () => undefined;

/** Returns a placeholder NIC with an address in the network, which represents any guest's NIC. */
export function nicIn({ cidr, ...settings }: GuestNetwork): GuestNic {
  const prefix_length = settings.point_to_point ? BITS[cidr.family] : cidr.prefixLength;
  // The address of a /32 must not be mistaken for its gateway.
  const ip = formatAddress(cidr.family, settings.point_to_point ? 0n : cidr.base);
  return { addresses: [{ ...settings, ip, prefix_length }] };
}

/** Returns why dnsmasq cannot serve the network at all, with the remedy, or undefined if it can. */
export function dhcpObstacleOf({ cidr: { family, prefixLength }, gateway_on_link }: GuestNetwork): string | undefined {
  if (family === 6 && prefixLength < 64) {
    return 'Guests get no address by DHCP, because dnsmasq needs a /64 or a longer prefix: use such a network, or a static configuration';
  }
  if (prefixLength === 0) return 'dnsmasq cannot serve a /0: use smaller networks, or a static configuration';
  if (prefixLength === 32 && !gateway_on_link) {
    return 'dnsmasq serves a /32 only if its host is the gateway: set gateway and gateway_on_link, or use a static configuration';
  }
  return undefined;
}

export function dhcp4SettingsOf(network: GuestNetwork, warn = ignore): Dhcp4Settings {
  const obstacle = dhcpObstacleOf(network);
  if (obstacle !== undefined) warn(obstacle);

  const settings = interfaceSettingsOf(nicIn(network));
  const { gateway4: router, onLink, mtu } = settings;
  const listed = ofFamily(network, 'routes', network.routes?.map(({ to }) => to) ?? [], warn);
  const all = [...onLink.map(linkRouteTo), ...settings.routes, ...defaultRoutesOf(settings)];
  const bytes = encodeRoutes(all).length;
  const fits = bytes <= MAX_OPTION_BYTES;
  if (!fits) {
    const cause = `they take ${bytes} bytes, and the limit is ${MAX_OPTION_BYTES}`;
    warn(
      `DHCP leaves out all routes but the default route, because ${cause}: combine routes, or use a static configuration`,
    );
  }

  if (mtu !== undefined && mtu < MIN_MESSAGE_BYTES) {
    warn(`DHCP clients may ignore the MTU ${mtu}: set mtu to at least ${MIN_MESSAGE_BYTES}`);
  }

  const essential = [...onLink.filter((hop) => hop === router).map(linkRouteTo), ...all.filter(isDefault)];
  const routes = listed.length + onLink.length === 0 ? [] : fits ? all : essential;
  const result = { ...commonSettingsOf(network, warn), router, routes, mtu };
  if (!fitsSmallMessage(network, result)) {
    warn(
      `DHCP may leave out settings, because many clients accept only ${MIN_MESSAGE_BYTES} bytes: use fewer routes, servers, or search_domains`,
    );
  }
  return result;
}

export function dhcp6SettingsOf(network: GuestNetwork, warn = ignore): Dhcp6Settings {
  const obstacle = dhcpObstacleOf(network);
  if (obstacle !== undefined) warn(obstacle);
  const lost = (['gateway_on_link', 'point_to_point', 'routes', 'mtu'] as const).filter((field) => network[field]);
  if (lost.length > 0) {
    warn(`DHCPv6 cannot send ${lost.join(', ')}: use router advertisements, or a static configuration`);
  }
  const common = commonSettingsOf(network, warn);
  // Only UEFI boots over IPv6, and it takes a URL (RFC 5970).
  const file = network.boot_file_uefi ?? network.boot_file;
  if (file === undefined || /^[a-z]+:\/\//i.test(file)) return { ...common, bootUrl: file };
  if (common.bootServer === undefined) {
    warn('DHCPv6 leaves out the boot file: set boot_server to an IPv6 address, or the file to a URL');
  }
  const path = file.split('/').map(encodeURIComponent).join('/');
  return { ...common, bootUrl: common.bootServer && `tftp://[${common.bootServer}]/${path}` };
}

/**
 * Returns whether an address gets the default route. While no NIC of the VM is primary, the result is undefined, and DHCP gives each NIC
 * the gateway of its network.
 */
export function defaultRouteOf(
  nics: readonly GuestNic[],
  { vrf, ip }: Pick<NicAddress, 'vrf' | 'ip'>,
): DefaultRoute | undefined {
  if (!nics.some(isPrimary)) return undefined;
  const family = familyOf(ip);
  const isSame = (each: NicAddress) => each.ip === ip && each.vrf === vrf;
  const address = defaultNicOf(nics, family)?.addresses.find(isSame);
  if (address) return address.primary && offersDefault({ addresses: [address] }, family) ? 'chosen' : undefined;
  // Withhold the route only from an address that the VM still has. A running guest may use a lost address, perhaps on its primary NIC.
  return nics.some(({ addresses }) => addresses.some(isSame)) ? 'withheld' : undefined;
}

/** The bytes of option 121 (RFC 3442): for each route, the prefix length, the bytes that it covers, and the next hop. */
export function encodeRoutes(routes: readonly GuestRoute[]): number[] {
  return routes.flatMap(({ to, via }) => {
    const [base = '', length] = to.split('/');
    return [length, ...base.split('.').slice(0, Math.ceil(Number(length) / 8)), ...via.split('.')].map(Number);
  });
}

function commonSettingsOf(network: GuestNetwork, warn: WarnAboutGuest): DhcpSettings {
  const { dnsServers, domains, ntpServers } = interfaceSettingsOf(nicIn(network));
  const fitting = domains.filter((_, index) => sizeOfNames(domains.slice(0, index + 1)) <= MAX_OPTION_BYTES);
  if (fitting.length < domains.length) {
    warn(
      `DHCP has room for only the first ${fitting.length} of ${domains.length} search domains: use fewer or shorter ones`,
    );
  }
  const configured = ofFamily(network, 'dns_servers', dnsServers, warn);
  return {
    dnsServers: configured.length > 0 ? configured : defaultResolversOf(network),
    domains: fitting.flatMap((domain) => dnsName(domain) ?? []),
    ntpServers: ofFamily(network, 'ntp_servers', ntpServers, warn),
    bootServer: ofFamily(network, 'boot_server', [network.boot_server ?? []].flat(), warn)[0],
  };
}

/** Returns the DNS servers for a network that configures none. dnsmasq replaces the unspecified address with its own. */
function defaultResolversOf({ cidr, other_resolvers = [] }: GuestNetwork): string[] {
  return other_resolvers.length === 0 ? [] : [formatAddress(cidr.family, 0n), ...other_resolvers];
}

function ofFamily(
  { cidr: { family } }: GuestNetwork,
  field: string,
  ips: readonly string[],
  warn: WarnAboutGuest,
): string[] {
  const other = ips.find((ip) => familyOf(ip) !== family);
  if (other !== undefined) {
    warn(
      `DHCP for IPv${family} leaves out ${other} in ${field}: set it in an IPv${familyOf(other)} network of the same guests`,
    );
  }
  return ips.filter((ip) => familyOf(ip) === family);
}

/** Returns the encoded size of domain names in bytes, without compression (RFC 1035, section 3.1). */
function sizeOfNames(names: readonly string[]): number {
  return names.reduce((sum, name) => sum + name.length + 2, 0);
}

/**
 * Whether the settings fit into a 576-byte message. dnsmasq puts each option into the first of three fields that has room, and drops an
 * option that fits into none.
 */
function fitsSmallMessage(
  { domain = '', boot_file = '', boot_file_uefi = '' }: GuestNetwork,
  settings: Dhcp4Settings,
): boolean {
  const { routes, domains, dnsServers, ntpServers, bootServer } = settings;
  // `options` has 308 bytes, of which the short options and the longest host name take 125. Booting needs `file` and `sname`.
  const fields = [308 - 125, boot_file || boot_file_uefi ? 0 : 126, bootServer ? 0 : 62];
  const sizes = [
    encodeRoutes(routes).length,
    sizeOfNames(domains),
    domain.length,
    4 * dnsServers.length,
    4 * ntpServers.length,
  ];
  for (const size of sizes.filter(Boolean)) {
    const index = fields.findIndex((room) => room >= size + 2);
    if (index === -1) return false;
    fields[index] = (fields[index] ?? 0) - size - 2;
  }
  return true;
}
