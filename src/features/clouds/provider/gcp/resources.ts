// Translates what Compute Engine describes into resources. Networks, subnetworks, and static addresses cannot be renamed, so their IDs are
// based on their names. https://cloud.google.com/compute/docs/reference/rest/v1
import { MARK_TAG } from '../../drift/action.ts';
import type { ObservedAddress, ObservedNetwork, ObservedSubnet } from '../../../observed/resource.ts';
import { formatAddress } from '../../../../base/net/address.ts';
import { type Cidr, enclosingNetwork, lastAddress } from '../../../../base/net/cidr.ts';
import { canonicalAddresses, resourceFields } from '../canonical.ts';
import { canonicalAddress, canonicalCidrs } from '../../../../base/net/canonical.ts';

type Labels = Readonly<Record<string, string>>;

export interface GcpNetwork {
  readonly name: string;
  /** Set only for a legacy network, which has no subnetworks. */
  readonly IPv4Range?: string;
  readonly internalIpv6Range?: string;
  readonly autoCreateSubnetworks?: boolean;
}

export interface Subnetwork {
  readonly name: string;
  readonly network: string;
  readonly description?: string;
  readonly purpose?: string;
  /** Changes with every update. A patch must include the current value. */
  readonly fingerprint?: string;
  readonly ipCidrRange?: string;
  readonly gatewayAddress?: string;
  readonly secondaryIpRanges?: readonly { readonly rangeName?: string; readonly ipCidrRange?: string }[];
  readonly internalIpv6Prefix?: string;
  readonly externalIpv6Prefix?: string;
}

export interface GcpAddress {
  readonly name: string;
  readonly labels?: Labels;
  /** Absent while it is being reserved. */
  readonly address?: string;
  readonly prefixLength?: number;
  readonly network?: string;
  readonly subnetwork?: string;
}

export interface Instance {
  readonly id: string;
  readonly name: string;
  readonly labels?: Labels;
  readonly hostname?: string;
  readonly networkInterfaces?: readonly {
    readonly name: string;
    readonly network?: string;
    readonly subnetwork?: string;
    readonly networkIP?: string;
    readonly ipv6Address?: string;
    readonly ipv6AccessConfigs?: readonly { readonly externalIpv6?: string }[];
    readonly aliasIpRanges?: readonly { readonly subnetworkRangeName?: string; readonly ipCidrRange?: string }[];
    readonly aliasIpv6Ranges?: readonly { readonly ipCidrRange?: string }[];
  }[];
}

export type Interface = NonNullable<Instance['networkInterfaces']>[number];

/** The fields to request for each type of resource. */
export const GCP_FIELDS = {
  network: ['name', 'IPv4Range', 'internalIpv6Range', 'autoCreateSubnetworks'] satisfies (keyof GcpNetwork)[],
  subnetwork: [
    'name',
    'network',
    'description',
    'purpose',
    'ipCidrRange',
    'gatewayAddress',
    'secondaryIpRanges',
    'internalIpv6Prefix',
    'externalIpv6Prefix',
  ] satisfies (keyof Subnetwork)[],
  address: ['name', 'labels', 'address', 'prefixLength', 'network', 'subnetwork'] satisfies (keyof GcpAddress)[],
  instance: ['id', 'name', 'labels', 'hostname', 'networkInterfaces'] satisfies (keyof Instance)[],
} as const;

/** The last part of a link, such as https://www.googleapis.com/compute/v1/projects/shop/global/networks/main. */
export const nameIn = (link: string): string => link.slice(link.lastIndexOf('/') + 1);
export const projectIn = (link: string): string => /projects\/([^/]+)/.exec(link)?.[1] ?? '';

export function translateGcpNetwork({
  name,
  IPv4Range,
  internalIpv6Range,
  autoCreateSubnetworks,
}: GcpNetwork): ObservedNetwork {
  return {
    kind: 'network',
    ...resourceFields(name, name),
    cidrs: canonicalCidrs([IPv4Range, internalIpv6Range]),
    ...(name === 'default' && autoCreateSubnetworks && { is_default: true }),
  };
}

/**
 * Google keeps the first two and the last two addresses of the primary range, and none of a secondary one.
 * https://cloud.google.com/vpc/docs/subnets#unusable-ip-addresses-in-every-subnet
 */
export function reservedByGoogle(primary: Cidr): string[] {
  const first = primary.base;
  const last = lastAddress(primary);
  return [first, first + 1n, last - 1n, last].map((value) => formatAddress(4, value)).sort();
}

/** Returns the description that stores the mark, because a subnetwork has no labels. A description cannot be changed after creation. */
export const describeMark = (mark: string): string => `${MARK_TAG}=${mark}`;

function tagsIn(description = ''): Labels {
  const prefix = describeMark('');
  return description.startsWith(prefix) ? { [MARK_TAG]: description.slice(prefix.length) } : {};
}

/** The subnetwork purposes that allow VMs. With any other, such as proxies, NAT, or Private Service Connect, Google uses all addresses. */
const PURPOSES_FOR_VMS: readonly string[] = ['PRIVATE', 'PRIVATE_RFC_1918'];

/** Translates a subnetwork. Returns undefined if it has no range yet. */
export function translateGcpSubnet(subnetwork: Subnetwork): ObservedSubnet | undefined {
  const { name, ipCidrRange, secondaryIpRanges = [], internalIpv6Prefix, externalIpv6Prefix } = subnetwork;
  const secondary = secondaryIpRanges.map((range) => range.ipCidrRange);
  const cidrs = canonicalCidrs([ipCidrRange, ...secondary, internalIpv6Prefix, externalIpv6Prefix]);
  if (cidrs.length === 0) return undefined;
  const primary = enclosingNetwork(ipCidrRange ?? '');
  const gateway = canonicalAddress(subnetwork.gatewayAddress);
  return {
    kind: 'subnet',
    ...resourceFields(name, name, tagsIn(subnetwork.description)),
    network: nameIn(subnetwork.network),
    cidrs,
    ...(gateway && { gateway }),
    ...(primary && { reserved: reservedByGoogle(primary) }),
    ...(!PURPOSES_FOR_VMS.includes(subnetwork.purpose ?? 'PRIVATE') && { is_reserved: true }),
  };
}

/** Whether an address is a range outside the subnetworks that is reserved for a service, such as Cloud SQL or an encrypted Interconnect. */
function isServiceRange({ prefixLength, network, subnetwork }: GcpAddress): boolean {
  return Boolean(prefixLength && network && !subnetwork);
}

/**
 * Translates a service range into a reserved subnet, and returns undefined for any other address.
 *
 * @param id the ID to use, because a subnetwork in the same region may have the same name as the range
 */
export function toServiceRange(range: GcpAddress, id: string): ObservedSubnet | undefined {
  const { name, labels, address = '', prefixLength = 0, network = '' } = range;
  const cidrs = canonicalCidrs([`${address}/${prefixLength}`]);
  if (!isServiceRange(range) || cidrs.length === 0) return undefined;
  return { kind: 'subnet', ...resourceFields(id, name, labels), network: nameIn(network), cidrs, is_reserved: true };
}

/**
 * Translates a static address. A reserved block in a subnetwork, as Cloud Run creates, is expanded into several addresses. Returns an empty
 * list for a service range, or if no address is assigned yet.
 */
export function toStaticAddresses(address: GcpAddress, project: string): ObservedAddress[] {
  if (isServiceRange(address)) return [];
  const { name, labels, address: first = '', prefixLength } = address;
  const ips = canonicalAddresses(prefixLength ? `${first}/${prefixLength}` : first);
  return ips.map((ip) => ({
    kind: 'address',
    ...resourceFields(ips.length > 1 ? `${name}/${ip}` : name, name, labels),
    ip,
    source: 'static',
    ...placeOf(address, project),
  }));
}

/**
 * Returns, for each interface, its IPv4 address, the first address of each IPv6 range, and its aliases. Alias ranges in a secondary range
 * are omitted unless they are a single address, because every Kubernetes node has 256 addresses there.
 */
export function addressesOfInstance(instance: Instance, project: string): ObservedAddress[] {
  const { id, name, labels, hostname, networkInterfaces = [] } = instance;
  return networkInterfaces.flatMap((nic) => {
    const texts = [
      nic.networkIP,
      nic.ipv6Address,
      ...(nic.ipv6AccessConfigs ?? []).map(({ externalIpv6 }) => externalIpv6),
      ...(nic.aliasIpRanges ?? []).map(({ ipCidrRange, subnetworkRangeName }) =>
        !subnetworkRangeName || ipCidrRange?.endsWith('/32') ? ipCidrRange : undefined,
      ),
      ...(nic.aliasIpv6Ranges ?? []).map(({ ipCidrRange }) => ipCidrRange),
    ];
    return texts
      .flatMap((text) => canonicalAddresses(text))
      .map((ip) => ({
        kind: 'address',
        ...resourceFields(`${id}/${nic.name}/${ip}`, name, labels),
        ip,
        source: 'interface',
        ...placeOf(nic, project),
        vm: id,
        ...(hostname && { hostname }),
      }));
  });
}

/** Returns the network and subnet of an address. With a shared VPC, these belong to the host project, which becomes `network_account`. */
function placeOf({ network, subnetwork }: Pick<GcpAddress, 'network' | 'subnetwork'>, project: string) {
  const host = projectIn(network ?? subnetwork ?? '');
  return {
    ...(network && { network: nameIn(network) }),
    ...(host && host !== project && { network_account: `gcp:${host}` }),
    ...(subnetwork && { subnet: nameIn(subnetwork) }),
  };
}
