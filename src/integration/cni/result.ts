import {
  conflictsOf,
  defaultNicOf,
  familyOf,
  gatewayOf,
  hasFamily,
  isDefault,
  isPrimary,
  linkRouteTo,
  type Nic,
  settingsOf,
  type Warn,
  withPrefix,
} from '../../guest/settings.ts';
import type { Family } from '../../net/address.ts';
import { enclosingNetwork, formatCidr, parseCidr } from '../../net/cidr.ts';
import type { Config, Route } from './config.ts';

/** `RT_SCOPE_LINK` of Linux. */
const LINK_SCOPE = 253;

/**
 * The result of ADD. The script recognizes it by its first member. CNI has no warnings, so runtimes ignore the last member, and the
 * script prints it.
 *
 * @param nic the attached interface
 * @param nics all NICs of its VM
 */
export function resultView(config: Config, nic: Nic, nics: readonly Nic[]): object {
  const { addresses } = nic;
  const { dnsServers, domains, ntpServers, mtu, onLink } = settingsOf(nic);
  const domain = addresses.find((address) => address.domain !== undefined)?.domain;
  const warnings = conflictsOf(nic);
  if (mtu !== undefined && mtu !== config.mtu)
    warnings.push(`An IPAM plugin cannot set the MTU: set mtu to ${mtu} in the CNI configuration`);
  if (ntpServers.length > 0) warnings.push('CNI cannot pass on NTP servers: set them in the guest');
  const wanted = routesOf(config.ipam.routes ?? [], nic).filter((route) => !yieldsToPrimary(route, nic, nics));
  const routes = withLinkRoutes(wanted, nic, config, (text) => warnings.push(text));
  // A plugin sends a route without `gw` to the gateway, and Linux refuses `::`. So a direct IPv6 route needs a result without a gateway.
  const hidesGateway6 = onLink.some((hop) => familyOf(hop) === 6 && wanted.some(({ gw }) => gw === hop));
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
 * The routes of the configuration, and then those of the networks. Only the first route to a destination counts, and only if the
 * interface has an address of its family. `bridge` and `ptp` fail if they cannot add a route.
 */
function routesOf(configured: readonly Route[], nic: Nic): Route[] {
  const announced = nic.addresses
    .flatMap(({ routes = [] }) => routes)
    .map((route) => ({
      dst: route.to,
      gw: (isDefault(route) ? gatewayOf(nic, familyOf(route.to)) : undefined) ?? route.via,
    }));
  const own = nic.addresses.flatMap((address) => enclosingNetwork(withPrefix(address)) ?? []).map(formatCidr);
  const listed: Route[] = [...configured, ...announced];
  const routes: Route[] = [];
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
    const gw = route.gw ?? announced.find((each) => each.dst === dst)?.gw ?? explicitGatewayOf(nic, cidr.family);
    if (!isRepeated) routes.push({ ...route, dst, ...(gw !== undefined && { gw }) });
  }
  return routes;
}

/** The next hop for a route without one, unless the plugin's own choice, the gateway of the first address, is right. */
function explicitGatewayOf(nic: Nic, family: Family): string | undefined {
  return isPrimary(nic) || settingsOf(nic).onLink.length > 0 ? gatewayOf(nic, family) : undefined;
}

/** Whether a route is a default route of the main table that a user has given to another NIC. */
function yieldsToPrimary({ dst, table }: Route, nic: Nic, nics: readonly Nic[]): boolean {
  const chosen = defaultNicOf(nics, familyOf(dst));
  return isDefault({ to: dst }) && table === undefined && chosen !== undefined && isPrimary(chosen) && !isPrimary(nic);
}

/** Adds a direct route to each next hop outside the interface's prefixes. For IPv4, it needs a scope, which CNI has had since 1.1.0. */
function withLinkRoutes(routes: readonly Route[], nic: Nic, { cniVersion }: Config, warn: Warn): object[] {
  const hops = settingsOf(nic).onLink.filter((hop) => routes.some(({ gw }) => gw === hop));
  const unreachable = hops.filter((hop) => familyOf(hop) === 4 && cniVersion < '1.1.0');
  for (const hop of unreachable)
    warn(`The routes via ${hop} are left out, because it is outside the interface's prefix: set cniVersion to 1.1.0`);
  const direct = hops.filter((hop) => !unreachable.includes(hop)).map(linkRouteTo);
  return [
    ...direct.map(({ to, via }) => (familyOf(to) === 4 ? { dst: to, gw: via, scope: LINK_SCOPE } : { dst: to })),
    ...routes.filter(({ gw = '' }) => !unreachable.includes(gw)),
  ];
}
