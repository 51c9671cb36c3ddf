import { type Family, parseAddress } from '../../../base/net/address.ts';
import { contains, enclosingNetwork } from '../../../base/net/cidr.ts';

// Computes the settings of one guest interface. DHCP, CNI, and all static formats are based on this result.

/** The settings that a network passes to its guests, under their names in the API. */
export interface GuestNetworkSettings {
  readonly gateway?: string | null | undefined;
  readonly gateway_on_link?: boolean | undefined;
  readonly point_to_point?: boolean | undefined;
  readonly routes?: readonly GuestRoute[] | undefined;
  readonly dns_servers?: readonly string[] | undefined;
  readonly domain?: string | undefined;
  readonly search_domains?: readonly string[] | undefined;
  readonly ntp_servers?: readonly string[] | undefined;
  readonly mtu?: number | undefined;
  readonly dhcp_lease_seconds?: number | undefined;
  readonly boot_server?: string | undefined;
  readonly boot_file?: string | undefined;
  readonly boot_file_uefi?: string | undefined;
}

export interface GuestRoute {
  readonly to: string;
  readonly via: string;
}

/** An address with the settings of its network. */
export interface NicAddress extends GuestNetworkSettings {
  readonly ip: string;
  readonly prefix_length: number;
  readonly vrf?: string;
  /** Whether a user has chosen its gateway for the VM's default route. */
  readonly primary?: boolean | undefined;
}

export interface GuestNic {
  readonly addresses: readonly NicAddress[];
}

export interface InterfaceSettings {
  /** The default routes. In a guest, only one interface has one for each family. */
  readonly gateway4: string | undefined;
  readonly gateway6: string | undefined;
  /** All other routes, including a default route that has no next hop. */
  readonly routes: readonly GuestRoute[];
  /** The gateways and next hops outside the interface's prefixes. A guest uses them only if it is told that they are on the link. */
  readonly onLink: readonly string[];
  readonly dnsServers: readonly string[];
  /** The search list. */
  readonly domains: readonly string[];
  readonly ntpServers: readonly string[];
  readonly mtu: number | undefined;
}

/** Reports something that will not reach the guest, or that makes its configuration risky. */
export type WarnAboutGuest = (text: string) => void;

/** The minimum MTU for IPv6 (RFC 8200, section 5). With a smaller MTU, Linux turns IPv6 off for the interface. */
const MIN_IPV6_MTU = 1280;

export const familyOf = (ip: string): Family => (ip.includes(':') ? 6 : 4);
export const withPrefix = ({ ip, prefix_length }: NicAddress): string => `${ip}/${prefix_length}`;
export const isDefault = ({ to }: Pick<GuestRoute, 'to'>): boolean => to.endsWith('/0');

/** @param nics all NICs of the VM, which compete for the default routes */
export function interfaceSettingsOf(nic: GuestNic, nics: readonly GuestNic[] = [nic]): InterfaceSettings {
  const { addresses } = nic;
  const gatewayFor = (family: Family) => (defaultNicOf(nics, family) === nic ? nicGatewayOf(nic, family) : undefined);
  const gateway4 = gatewayFor(4);
  const gateway6 = gatewayFor(6);
  const listed = routesOf(addresses).filter((route) => {
    const family = familyOf(route.via);
    if (!isDefault(route)) return hasFamily(nic, family);
    return defaultNicOf(nics, family) === nic && nicGatewayOf(nic, family) === undefined;
  });
  const routes = listed.filter((route, index) => listed.findIndex(({ to }) => to === route.to) === index);
  const hops = unique([gateway4, gateway6, ...routes.map(({ via }) => via)]);
  const mtus = addresses.flatMap(({ mtu }) => mtu ?? []);
  return {
    gateway4,
    gateway6,
    routes,
    onLink: hops.filter((hop) => needsOnLink(nic, hop)),
    dnsServers: unique(addresses.flatMap(({ dns_servers }) => dns_servers)),
    domains: unique(addresses.flatMap(({ domain, search_domains = [] }) => [domain, ...search_domains])),
    ntpServers: unique(addresses.flatMap(({ ntp_servers }) => ntp_servers)),
    mtu: mtus.length === 0 ? undefined : Math.min(...mtus),
  };
}

/** Returns a warning for each contradiction among a NIC's settings. They do not depend on how the settings reach the guest. */
export function conflictsOf(nic: GuestNic): string[] {
  const { mtu = MIN_IPV6_MTU, routes } = interfaceSettingsOf(nic);
  const texts: string[] = [];
  if (mtu < MIN_IPV6_MTU && hasFamily(nic, 6)) {
    texts.push(`The MTU ${mtu} turns IPv6 off in a guest: set mtu to at least ${MIN_IPV6_MTU}`);
  }
  const lost = routesOf(nic.addresses).find(({ to, via }) => routes.some((each) => each.to === to && each.via !== via));
  if (lost) {
    texts.push(`A guest gets only the first route to ${lost.to}, not the one via ${lost.via}: remove one of them`);
  }
  const direct = routesOf(nic.addresses).find(
    (route) => isDefault(route) && isZero(route.via) && nicGatewayOf(nic, familyOf(route.via)),
  );
  if (direct) {
    texts.push(`A guest uses the gateway instead of the route to ${direct.to} via ${direct.via}: remove one of them`);
  }
  const isRouted = (family: Family) => offersDefault(nic, family) || routes.some(({ to }) => familyOf(to) === family);
  if (nic.addresses.some(({ ip, point_to_point }) => point_to_point && !isRouted(familyOf(ip)))) {
    texts.push('With point_to_point and no gateway, a guest gets no route at all: set a gateway');
  }
  return texts;
}

/** A warning if a NIC lacks the address family of some of its routes. @param name what the warning calls the NIC */
export function foreignRoutesOf(nic: GuestNic, name: string): string[] {
  const route = routesOf(nic.addresses).find(({ via }) => !hasFamily(nic, familyOf(via)));
  return route
    ? [`The route to ${route.to} is left out, because ${name} has no IPv${familyOf(route.via)} address`]
    : [];
}

/** Whether the `routes` of a NIC's networks include a default route. */
export function listsDefault({ addresses }: GuestNic, family: Family): boolean {
  return routesOf(addresses).some((route) => isDefault(route) && familyOf(route.to) === family);
}

/** Whether a NIC could have the default route. */
export function offersDefault(nic: GuestNic, family: Family): boolean {
  return nicGatewayOf(nic, family) !== undefined || (hasFamily(nic, family) && listsDefault(nic, family));
}

/** The NIC that has a VM's default route of a family: the primary NIC if it offers such a route, or else the first NIC that does. */
export function defaultNicOf<N extends GuestNic>(nics: readonly N[], family: Family): N | undefined {
  const candidates = nics.filter((nic) => offersDefault(nic, family));
  return candidates.find(isPrimary) ?? candidates[0];
}

export function isPrimary({ addresses }: GuestNic): boolean {
  return addresses.some(({ primary }) => primary);
}

/** Returns a NIC's gateway. The network of a primary address takes precedence, and a default route in `routes` overrides `gateway`. */
export function nicGatewayOf(nic: GuestNic, family: Family): string | undefined {
  if (!hasFamily(nic, family)) return undefined;
  const routers = [nic.addresses.filter(({ primary }) => primary), nic.addresses].flatMap((addresses) => [
    ...routesOf(addresses).flatMap((route) => (isDefault(route) ? route.via : [])),
    ...addresses.flatMap(({ gateway }) => gateway ?? []),
  ]);
  return routers.find((ip) => familyOf(ip) === family && !isZero(ip));
}

export function defaultRoutesOf({ gateway4, gateway6 }: InterfaceSettings): GuestRoute[] {
  return [
    ...(gateway4 === undefined ? [] : [{ to: '0.0.0.0/0', via: gateway4 }]),
    ...(gateway6 === undefined ? [] : [{ to: '::/0', via: gateway6 }]),
  ];
}

/** Whether a next hop lies outside the NIC's prefixes; see {@link InterfaceSettings.onLink}. Every interface has the link-local prefix. */
export function needsOnLink({ addresses }: GuestNic, hop: string): boolean {
  const address = parseAddress(hop);
  if (!address || isZero(hop)) return false;
  const prefixes = ['fe80::/10', ...addresses.map(withPrefix)].flatMap((text) => enclosingNetwork(text) ?? []);
  return !prefixes.some((prefix) => contains(prefix, address));
}

/** A direct route to a next hop, for consumers that have no flag for "on the link". */
export function linkRouteTo(hop: string): GuestRoute {
  return familyOf(hop) === 4 ? { to: `${hop}/32`, via: '0.0.0.0' } : { to: `${hop}/128`, via: '::' };
}

export function hasFamily({ addresses }: GuestNic, family: Family): boolean {
  return addresses.some(({ ip }) => familyOf(ip) === family);
}

/** The next hops 0.0.0.0 and :: mean "none". */
function isZero(hop: string): boolean {
  return parseAddress(hop)?.value === 0n;
}

function routesOf(addresses: readonly NicAddress[]): GuestRoute[] {
  return addresses.flatMap(({ routes = [] }) => routes);
}

function unique(texts: readonly (string | undefined)[]): string[] {
  return [...new Set(texts)].filter((text) => text !== undefined);
}
