import type { HostProblem } from '../../../api/values/problem-details.ts';
import { PoolError } from '../../../base/errors.ts';
import { formatAddress } from '../../../base/net/address.ts';
import { contains, overlaps, parseCidr } from '../../../base/net/cidr.ts';
import { dnsName } from '../../../base/net/host-name.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import { isRenumberingUnderWay } from '../../../core/renumbering/events.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { isForDhcp } from '../../../core/pool/network/network-settings.ts';
import type { Host } from '../host-state/table.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { Visibility } from '../../../core/engine/scope/visibility.ts';
import type { HostOptions } from './options.ts';

/** The networks that one dnsmasq of a host is to serve. */
export interface BindingRequest {
  readonly vrf?: string | undefined;
  /** Each network by ID, name, or CIDR. Defaults to the VRF's visible networks that have `unique_mac` and no `subnet_length`. */
  readonly networks?: readonly string[] | undefined;
}

export interface ResolvedBinding {
  /** The requested networks, and the networks into which they are renumbered. */
  readonly networks: readonly Network[];
  /** For each network, the index of the first network of the same tenant. Indexes are used because a host must not learn tenant names. */
  readonly realms: readonly number[];
  /** For each network, a key that is equal for networks with the same VRF, tenant, and DNS domain; undefined if it has no domain. */
  readonly zones: readonly (string | undefined)[];
  /** The IDs of the networks that the request names by CIDR. */
  readonly namedByCidr: readonly string[];
  /** The reasons why requested networks are missing. */
  readonly problems: readonly HostProblem[];
}

/**
 * Finds the networks that an agent asks to serve, and collects the reasons why some cannot be served.
 *
 * @param served the networks that the host has served until now
 */
export function resolveBinding(
  { visibility, renumberings, realms }: HostOptions,
  scope: Scope,
  { vrf = DEFAULT_VRF, networks: texts }: BindingRequest,
  served: readonly Network[],
): ResolvedBinding {
  const problems: HostProblem[] = [];
  const note = (text: string, ...networks: string[]): void => {
    problems.push({ kind: 'binding', networks, text });
  };
  const namedByCidr: string[] = [];
  const wanted = new Set(texts ? [] : visibility.networks(scope, vrf).filter(isForDhcp));
  if (!texts && wanted.size === 0) {
    note(`No network of the VRF ${vrf} enforces unique MACs: run ippool network update NETWORK --unique-mac`);
  }
  for (const text of texts ?? []) {
    const network = visibility.findNetwork(scope, text, vrf) ?? findResized(visibility, scope, { text, vrf }, served);
    if (network && parseCidr(text)) namedByCidr.push(network.id);
    if (network) {
      wanted.add(network);
    } else {
      note(
        `Network ${text} not found in the VRF ${vrf}: add it, or correct the settings of the agent`,
        ...(parseCidr(text) ? [text] : []),
      );
    }
  }

  // The loop also visits the networks that it adds. An aborted renumbering counts too, because some VMs may already have moved.
  for (const { id, cidrText } of wanted) {
    const renumbering = renumberings.all.get(id);
    const target = renumbering && visibility.find(scope, renumbering.target);
    if (target?.vrf === vrf && (renumbering?.status !== 'aborted' || isForDhcp(target))) wanted.add(target);
    if (renumbering && isRenumberingUnderWay(renumbering) && !target) {
      note(
        `${cidrText} is being renumbered into a network that this host cannot see: give it a token for both`,
        cidrText,
      );
    }
  }

  for (const network of wanted) if (!isForDhcp(network)) note(notForDhcpError(network).message, network.cidrText);
  const networks = [...wanted].filter(isForDhcp);

  const tenants = networks.map((network) => realms.tenantOf(network));
  const zones = networks.map(({ settings }, index) => {
    const domain = dnsName(settings.meta?.domain);
    return domain && JSON.stringify([vrf, tenants[index], domain]);
  });
  return { networks, zones, realms: tenants.map((tenant) => tenants.indexOf(tenant)), namedByCidr, problems };
}

/**
 * Finds a resized network that an agent still names by its old CIDR. If exactly one previously served network overlaps the CIDR, that
 * network is returned. If none does, a network that is known to have grown and that contains the CIDR is returned. Any other CIDR is
 * probably a mistake.
 */
export function findResized(
  visibility: Visibility,
  scope: Scope,
  { text, vrf }: { readonly text: string; readonly vrf: string },
  served: readonly Network[],
): Network | undefined {
  const cidr = parseCidr(text);
  if (!cidr) return undefined;
  const [known, another] = new Set(served.filter((network) => network.vrf === vrf && overlaps(network.cidr, cidr)));
  if (known) return another ? undefined : known;
  const around = visibility.networkAt(scope, formatAddress(cidr.family, cidr.base), vrf);
  return around && contains(around.cidr, cidr) && around.reservationIndex.fromGrowth.length > 0 ? around : undefined;
}

/** The networks that the agent of a host has registered, as far as the scope may see them. */
export function boundNetworksOf(visibility: Visibility, scope: Scope, { report }: Host): Network[] {
  return report.networks.flatMap((id) => visibility.find(scope, id) ?? []);
}

/** As {@link boundNetworksOf}, with the former networks in which addresses may be held for the host. */
export function guardedNetworksOf(visibility: Visibility, scope: Scope, { report }: Host): Network[] {
  return [...report.networks, ...(report.former_networks ?? [])].flatMap((id) => visibility.find(scope, id) ?? []);
}

export function notForDhcpError({ id, cidrText, subnets }: Network): PoolError {
  const reason = subnets
    ? 'each of its VMs gets its own subnet: serve another network, and configure these guests with ippool vm config'
    : `it does not enforce unique MACs: run ippool network update ${id} --unique-mac`;
  const text = `${cidrText} cannot be served by DHCP, because ${reason}`;
  return new PoolError('invalid_request', text, { field: 'networks', network: id });
}

/**
 * Finds the DNS domains that several bindings of a host share. Maps each domain's key (see `zones`) to the ID of the first network with
 * that domain.
 */
export function dnsGroupsOf(bindings: readonly ResolvedBinding[]): Map<string | undefined, string> {
  const groups = new Map<string | undefined, string>();
  const earlier = new Map<string | undefined, string>();
  for (const { networks, zones } of bindings) {
    for (const zone of zones) {
      const id = zone === undefined ? undefined : earlier.get(zone);
      if (id !== undefined) groups.set(zone, id);
    }
    for (const [index, { id }] of networks.entries()) if (!earlier.has(zones[index])) earlier.set(zones[index], id);
  }
  return groups;
}
