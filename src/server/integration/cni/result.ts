import {
  conflictsOf,
  defaultNicOf,
  defaultRoutesOf,
  familyOf,
  foreignRoutesOf,
  type GuestNic,
  hasFamily,
  type InterfaceSettings,
  interfaceSettingsOf,
  isDefault,
  isPrimary,
  linkRouteTo,
  listsDefault,
  needsOnLink,
  nicGatewayOf,
  type WarnAboutGuest,
  withPrefix,
} from '../../../features/hypervisors/guest/settings.ts';
import { formatAddress, parseAddress } from '../../../base/net/address.ts';
import { enclosingNetwork, formatCidr, parseCidr } from '../../../base/net/cidr.ts';
import type { CniConfig, CniRoute } from './config.ts';

/** `RT_SCOPE_LINK` of Linux. */
const LINK_SCOPE = 253;

/**
 * Returns the result of ADD. The plugin's script recognizes it by its first field. CNI has no warnings, so runtimes ignore the last
 * field, `warnings`, and the script prints it.
 *
 * @param nic the attached interface
 * @param nics all NICs of its VM
 */
export function resultView(config: CniConfig, nic: GuestNic, nics: readonly GuestNic[]): object {
  const { addresses } = nic;
  const settings = interfaceSettingsOf(nic);
  const { dnsServers, domains, ntpServers, mtu } = settings;
  const domain = addresses.find((address) => address.domain !== undefined)?.domain;

  const warnings = [...conflictsOf(nic), ...foreignRoutesOf(nic, 'the interface')];
  const warn: WarnAboutGuest = (text) => warnings.push(text);
  if (mtu !== undefined && mtu !== config.mtu) {
    warn(`An IPAM plugin cannot set the MTU: set mtu to ${mtu} in the CNI configuration`);
  }
  if (ntpServers.length > 0) warn('CNI cannot pass on NTP servers: set them in the guest');

  const wanted = routesOf(config.ipam.routes ?? [], nic, settings, warn).filter(
    (route) => !yieldsToPrimary(route, nic, nics),
  );
  const { routes, linked } = withLinkRoutes(wanted, nic, config, warn);
  // A plugin sends a route without `gw` to the gateway, and Linux refuses `::`. So a direct IPv6 route needs a result without a gateway.
  const hidesGateway6 = linked.some((hop) => familyOf(hop) === 6);

  return {
    cniVersion: config.cniVersion,
    ips: addresses.map((address) => ({
      version: config.cniVersion.startsWith('0.') ? String(familyOf(address.ip)) : undefined,
      address: withPrefix(address),
      gateway: hidesGateway6 && familyOf(address.ip) === 6 ? undefined : address.gateway,
    })),
    routes,
    dns: { nameservers: dnsServers, domain, search: domains.some((each) => each !== domain) ? domains : undefined },
    warnings: warnings.length > 0 ? warnings : undefined,
  };
}

/**
 * Returns the configured routes, followed by the networks' routes. `bridge` and `ptp` fail if they cannot add a route, so this drops
 * duplicates, and routes of an address family that the interface lacks.
 */
function routesOf(
  configured: readonly CniRoute[],
  nic: GuestNic,
  settings: InterfaceSettings,
  warn: WarnAboutGuest,
): CniRoute[] {
  // List the default routes explicitly, because in CNI a gateway does not imply one.
  const defaults = defaultRoutesOf(settings).filter(({ to }) => listsDefault(nic, familyOf(to)));
  const announced = [...settings.routes, ...defaults].map(({ to, via }) => ({ dst: to, gw: via }));
  const own = nic.addresses.flatMap((address) => enclosingNetwork(withPrefix(address)) ?? []).map(formatCidr);
  for (const { dst } of announced.filter((route) => own.includes(route.dst))) {
    warn(`The route to ${dst} is left out, because CNI reaches the interface's own prefix directly`);
  }

  const listed: CniRoute[] = [...configured, ...announced];
  const routes: CniRoute[] = [];
  for (const route of listed) {
    const cidr = parseCidr(route.dst);
    if (!cidr || !hasFamily(nic, cidr.family)) continue;
    const dst = formatCidr(cidr);
    const { table, priority } = route;
    // The plugin adds the route to the interface's own network itself.
    if (table === undefined && own.includes(dst)) continue;

    const isRepeated = routes.some(
      (each) => each.dst === dst && each.table === table && (priority === undefined || each.priority === priority),
    );
    const hop = parseAddress(route.gw ?? '');
    const gw = hop ? formatAddress(hop.family, hop.value) : announced.find((each) => each.dst === dst)?.gw;
    if (!isRepeated) routes.push({ ...route, dst, ...(gw !== undefined && { gw }) });
  }
  return routes;
}

/** Whether a route is a default route of the main table, while a user has chosen another NIC as the primary one. */
function yieldsToPrimary({ dst, table }: CniRoute, nic: GuestNic, nics: readonly GuestNic[]): boolean {
  const chosen = defaultNicOf(nics, familyOf(dst));
  return isDefault({ to: dst }) && table === undefined && chosen !== undefined && isPrimary(chosen) && !isPrimary(nic);
}

/**
 * Adds a direct route to each gateway and next hop outside the interface's prefixes. If the configuration does not allow that route, it
 * warns and drops the routes via that hop. `linked` lists the hops that got a direct route.
 */
function withLinkRoutes(
  wanted: readonly CniRoute[],
  nic: GuestNic,
  config: CniConfig,
  warn: WarnAboutGuest,
): { routes: CniRoute[]; linked: string[] } {
  const hops = new Set([nicGatewayOf(nic, 4), nicGatewayOf(nic, 6), ...wanted.map(({ gw }) => gw)]);
  const outside = [...hops].filter((hop) => hop !== undefined).filter((hop) => needsOnLink(nic, hop));
  const linked: string[] = [];
  for (const hop of outside) {
    const remedy = remedyFor(hop, config);
    if (remedy === undefined) linked.push(hop);
    else warn(`The routes via ${hop} are left out, because it is outside the interface's prefix: ${remedy}`);
  }
  const direct = linked
    .map(linkRouteTo)
    .map(({ to, via }) => (familyOf(to) === 4 ? { dst: to, gw: via, scope: LINK_SCOPE } : { dst: to }));
  // Fill in each route's `gw` on the primary NIC, or if a hop is outside the prefixes. Otherwise a route can omit `gw`, because the
  // plugin's default, the gateway of the first address, is correct.
  const isExplicit = isPrimary(nic) || outside.length > 0;
  const others = wanted
    .map((route) => (isExplicit ? withGateway(route, nic) : route))
    .filter(({ gw = '' }) => linked.includes(gw) || !outside.includes(gw))
    .filter(({ dst, table }) => table !== undefined || !direct.some((each) => each.dst === dst));
  return { routes: [...direct, ...others], linked };
}

function withGateway(route: CniRoute, nic: GuestNic): CniRoute {
  const gw = route.gw ?? nicGatewayOf(nic, familyOf(route.dst));
  return gw === undefined ? route : { ...route, gw };
}

/** Returns the change that a configuration needs before its result can have a direct route to a next hop, or undefined if none. */
function remedyFor(hop: string, { cniVersion, isGateway, isDefaultGateway }: CniConfig): string | undefined {
  // A direct IPv4 route needs the `scope` field, which requires version 1.1.0.
  if (familyOf(hop) === 4) return cniVersion < '1.1.0' ? 'set cniVersion to 1.1.0' : undefined;
  // For a result without a gateway, `bridge` would choose one and give it to the host, although a guest may have that address.
  return isGateway === true || isDefaultGateway === true
    ? 'use a link-local address, or unset isGateway and isDefaultGateway'
    : undefined;
}
