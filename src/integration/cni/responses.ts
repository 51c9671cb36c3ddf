import { type ErrorCode, PoolError } from '../../errors.ts';
import { formatCidr, parseCidr } from '../../net/cidr.ts';
import type { LocatedAllocation } from '../../pool/located-allocation.ts';
import type { VmAddress } from '../../service/vms/vm.ts';
import type { Config, Route } from './config.ts';

/** The error codes of the CNI specification. Those from 100 on are left to plugins. */
const CODE = {
  incompatibleVersion: 1,
  unsupportedField: 2,
  invalidEnvironment: 4,
  undecodable: 6,
  invalidConfig: 7,
  tryAgain: 11,
  unavailable: 50,
  exhausted: 100,
  refused: 101,
} as const;

const CODE_OF: Readonly<Partial<Record<ErrorCode, number>>> = {
  invalid_json: CODE.undecodable,
  invalid_request: CODE.invalidConfig,
  network_not_found: CODE.invalidConfig,
  ambiguous_vrf: CODE.invalidConfig,
  unauthorized: CODE.invalidConfig,
  forbidden: CODE.invalidConfig,
  conflict: CODE.tryAgain,
  pool_exhausted: CODE.exhausted,
};

/** The result of ADD. The script recognizes it by its first member. */
export function resultView({ cniVersion, ipam }: Config, addresses: readonly VmAddress[]): object {
  const metadata = addresses.map(({ network }) => network.settings.meta ?? {});
  return {
    cniVersion,
    ips: addresses.map(({ network, allocation }) => ({
      version: cniVersion.startsWith('0.') ? String(network.cidr.family) : undefined,
      address: `${network.ipAt(allocation.offset)}/${network.cidr.prefixLength}`,
      gateway: network.gatewayText,
    })),
    routes: routesOf(ipam.routes ?? [], addresses),
    dns: {
      nameservers: [...new Set(metadata.flatMap((each) => each.dns_servers ?? []))],
      domain: metadata.find(({ domain }) => domain !== undefined)?.domain,
    },
  };
}

/**
 * The routes of the configuration, and then those of the networks. As in the files for a guest, only the first route to a destination
 * counts, and only if the interface has an address of its family. `bridge` and `ptp` fail if they cannot add a route.
 */
function routesOf(configured: readonly Route[], addresses: readonly VmAddress[]): Route[] {
  const networks = addresses.map(({ network }) => network);
  const announced = networks.flatMap(({ settings }) => settings.meta?.routes ?? []);
  const listed: Route[] = [...configured, ...announced.map(({ to, via }) => ({ dst: to, gw: via }))];
  const routes: Route[] = [];
  for (const route of listed) {
    const cidr = parseCidr(route.dst);
    if (!cidr || !networks.some((network) => network.cidr.family === cidr.family)) continue;
    const dst = formatCidr(cidr);
    const { table, priority } = route;
    // The plugin adds the route to the interface's own network itself.
    if (table === undefined && networks.some(({ cidrText }) => cidrText === dst)) continue;
    const isRepeated = routes.some(
      (each) => each.dst === dst && each.table === table && (priority === undefined || each.priority === priority),
    );
    const gw = route.gw ?? announced.find(({ to }) => to === dst)?.via;
    if (!isRepeated) routes.push({ ...route, dst, ...(gw !== undefined && { gw }) });
  }
  return routes;
}

/**
 * For CHECK: the container must have each address of its attachment, or during a renumbering one of the two. It may have more from
 * other plugins.
 *
 * @throws PoolError `address_mismatch`
 */
export function requireSameResult({ prevResult }: Config, addresses: readonly VmAddress[]): void {
  if (!prevResult) return;
  const ips = (prevResult.ips ?? []).map(({ address }) => address.replace(/\/\d+$/, ''));
  const used = addresses.filter(({ network, allocation }) =>
    ips.some((ip) => network.offsetOf(ip) === allocation.offset),
  );
  const covered = used.flatMap((address) => [ipOf(address), address.replacedBy]);
  const missing = addresses.find((address) => !covered.includes(address.replacedBy ?? ipOf(address)));
  if (!missing) return;
  const text = `${ipOf(missing)} is allocated to the container, but its result lacks this address: restart the container`;
  throw new PoolError('address_mismatch', text);
}

function ipOf({ network, allocation }: LocatedAllocation): string {
  return network.ipAt(allocation.offset);
}

/** The script recognizes an error by its first member, and adds the version. @param status of HTTP */
export function errorView(error: PoolError, status: number, isStatusCall: boolean): object {
  const code = codeOf(error, status);
  const isInvalid = code <= CODE.invalidConfig;
  const text =
    error.code === 'unauthorized' ? 'The server requires a valid token: check ipam.token_file' : error.message;
  return { code: isStatusCall && !isInvalid ? CODE.unavailable : code, msg: `ippool: ${text}`, details: error.code };
}

function codeOf({ code, details: { field, unsupported } }: PoolError, status: number): number {
  if (field === 'cniVersion') return CODE.incompatibleVersion;
  if (unsupported !== undefined) return CODE.unsupportedField;
  if (typeof field === 'string' && field.startsWith('CNI_')) return CODE.invalidEnvironment;
  return CODE_OF[code] ?? (status >= 500 || status === 429 ? CODE.tryAgain : CODE.refused);
}
