import type { Network, NetworkRequest } from '../../client/client.ts';
import { parseAddress } from '../../base/net/address.ts';
import { type Cidr, contains, formatCidr, parseCidr } from '../../base/net/cidr.ts';
import { isHostName } from '../../base/net/host-name.ts';
import { formatRange, isInRanges, normalizeRanges, parseRange, type Range, RANGE_RULE } from '../../base/net/range.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { rangesOf } from '../../core/pool/network/ranges.ts';
import { NOT_PUBLIC } from '../../features/hypervisors/dnsmasq/dns-rules.ts';
import { defined, flagError, type Input } from '../parse/input.ts';
import type { HostInterface, HostRoute } from '../../base/linux/links.ts';
import { findNetwork, type NewSegment } from './networks.ts';
import { bindingLabelOf, readRecord, type SetupSegment } from './record.ts';
import { setupRefusal } from './steps.ts';

/** The allowed names of a bridge. The name becomes part of a systemd unit's name and of a path. */
const NAME = /^\w[\w.-]{0,14}$/;

interface Surroundings {
  readonly links: readonly HostInterface[];
  readonly routes: readonly HostRoute[];
  /** The networks that exist in the service. */
  readonly networks: readonly Network[];
  readonly hasNft: boolean;
}

/**
 * Builds the segment for `--bridge`. It includes each subnet of the bridge that has a `--range` or already exists in ippool, and each
 * routed network whose gateway is an address of the bridge.
 *
 * @throws PoolError
 */
export function bridgeSegment(
  bridge: string,
  input: Input,
  { links, routes, networks, hasNft }: Surroundings,
): NewSegment {
  const link = links.find(({ name, isBridge }) => name === bridge && isBridge);
  if (!link) {
    const others = links.filter(({ isBridge }) => isBridge).map(({ name }) => name);
    throw flagError('bridge', `${bridge} is not a bridge of this host, which has ${others.join(', ') || 'none'}`);
  }
  if (!NAME.test(bridge)) throw flagError('bridge', 'must have a name of letters, digits, and _ . -');
  if (link.addresses.length === 0) {
    throw setupRefusal(
      `${bridge} has no address. Give it one in the subnet of the VMs, because dnsmasq answers from there`,
    );
  }

  const exposed = link.addresses.find(({ ip }) => !isInRanges(NOT_PUBLIC, ip));
  if (exposed && !hasNft) {
    throw setupRefusal(
      `${bridge} has the public address ${exposed.ip}, at which dnsmasq would resolve names for anyone. Install the package nftables`,
    );
  }

  const vrf = input.text('vrf') ?? DEFAULT_VRF;
  const cidrs = [...link.addresses.map(({ cidr }) => cidr), ...routedThrough(link, networks, vrf)];
  const subnets = new Map(cidrs.map((cidr) => [formatCidr(cidr), cidr]));
  const requireInside = (flag: string, text: string) => {
    const range = parseRange(text);
    if (!range && flag === 'range') throw flagError(flag, `must be ${RANGE_RULE}, not ${text}`);
    if (range && [...subnets.values()].some((cidr) => isInside(cidr, range))) return range;
    throw flagError(flag, `must be within ${[...subnets.keys()].join(' or ')} on ${bridge}, not ${text}`);
  };
  const ranges = normalizeRanges((input.list('range') ?? []).map((text) => requireInside('range', text)));
  const gateways = input.list('gateway') ?? [];
  for (const text of gateways) requireInside('gateway', text);
  const routers = routes.flatMap(({ to, via, link: name }) => (!to && via && name === bridge ? [via] : []));

  const requests = [...subnets].flatMap(([text, cidr]): NetworkRequest[] => {
    const inside = ranges.filter((range) => isInside(cidr, range)).map(formatRange);
    const existing = findNetwork(networks, text, vrf);
    if (!existing && inside.length === 0) return [];

    const limit = existing ? [...rangesOf(existing)] : [];
    if (inside.length > 0 && limit.length > 0 && limit.join() !== inside.join()) {
      const change = existing?.ranges.length
        ? `run: ippool network update ${text} --range ${inside.join()}`
        : `change the pools around ${limit.join()}; see ippool pool list --network ${text}`;
      throw flagError('range', `differs from the network ${text} in ippool. Omit it, or first ${change}`);
    }
    if (cidr.family === 6 && cidr.prefixLength < 64) {
      throw setupRefusal(`dnsmasq cannot serve ${text}: it needs a /64 or a longer prefix`);
    }
    if (cidr.prefixLength === 0) {
      throw setupRefusal(`dnsmasq cannot serve ${text}: use smaller networks, or a static configuration`);
    }

    const gateway = existing?.gateway ?? [...gateways, ...routers].find((ip) => isInRanges([text], ip));
    if (!existing && gateway === undefined && cidr.family === 4) {
      throw flagError('gateway', `is missing, and ${bridge} has no default route: pass the router of ${text}`);
    }

    const served = limit.length > 0 ? limit : inside;
    const own = link.addresses.map(({ ip }) => ip).filter((ip) => ip !== gateway && isInRanges([text], ip));
    return [
      {
        cidr: text,
        name: cidr.family === 4 ? bridge : `${bridge}-v6`,
        gateway: gateway ?? 'none',
        // Copy these settings too, because the recorded segment must be enough to create the network again.
        ...defined({ gateway_on_link: existing?.gateway_on_link, point_to_point: existing?.point_to_point }),
        ranges: served,
        excluded: own.filter((ip) => served.length === 0 || isInRanges(served, ip)),
        ...guestSettings(input),
      },
    ];
  });

  if (requests.length === 0) {
    throw flagError(
      'range',
      `is missing: pass the addresses of ${[...subnets.keys()].join(' or ')} that ippool may allocate, as FIRST-LAST. No other DHCP server or host may use them`,
    );
  }
  return { bridge, is_local: false, networks: requests };
}

/** Returns the routed IPv4 networks whose gateway is an address of the link. dnsmasq can serve them without an address in their CIDR. */
function routedThrough({ addresses }: HostInterface, networks: readonly Network[], vrf: string): Cidr[] {
  return networks
    .filter((each) => each.vrf === vrf && (each.gateway_on_link ?? each.point_to_point))
    .filter(({ gateway }) => addresses.some(({ ip, cidr }) => ip === gateway && cidr.family === 4))
    .flatMap(({ cidr }) => parseCidr(cidr) ?? []);
}

/** Returns the notes for the user about a bridge, unless it is already set up. @param more the hypervisor's own notes */
export function bridgeNotes(segment: SetupSegment, ...more: readonly string[]): string[] {
  const { bridge } = segment;
  if (readRecord().segments.some((each) => bindingLabelOf(each) === bindingLabelOf(segment))) return [];
  return [
    `ippool's range must lie outside the pool of any other DHCP server on ${bridge}, or two devices may get one address.`,
    ...more,
  ];
}

/** Reads --domain and --dns-servers, which apply to the guests of any new network. */
export function guestSettings(input: Input): Pick<NetworkRequest, 'domain' | 'dns_servers'> {
  const servers = input.list('dns-servers');
  const invalid = servers?.find((text) => !parseAddress(text));
  if (invalid !== undefined) throw flagError('dns-servers', `must be addresses, not ${invalid}`);
  const domain = input.text('domain');
  if (domain !== undefined && !isHostName(domain)) {
    throw flagError('domain', `must be a DNS name such as vm.example.com, not ${domain}`);
  }
  return defined({ domain, dns_servers: servers });
}

function isInside(cidr: Cidr, { family, first, last }: Range): boolean {
  return contains(cidr, { family, value: first }) && contains(cidr, { family, value: last });
}
