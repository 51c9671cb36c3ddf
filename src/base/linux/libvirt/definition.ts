// The XML of networks and domains: https://libvirt.org/formatnetwork.html, https://libvirt.org/formatdomain.html
import { parseXml, XmlElement } from '@rgrove/parse-xml';
import { parseAddress } from '../../net/address.ts';
import type { Cidr } from '../../net/cidr.ts';
import { parseMac } from '../../net/mac.ts';
import { canonicalAddress, canonicalCidrs } from '../../net/canonical.ts';
import { ProviderError } from '../../provider-error.ts';

/** The tags that ippool keeps in a network's `<metadata>`. */
type Tags = Readonly<Record<string, string>>;

export interface NetworkDefinition {
  readonly uuid: string;
  readonly name: string;
  readonly bridge: string | undefined;
  /** The prefixes, in the order of the definition. `gateway` is the host's own address. */
  readonly prefixes: readonly { readonly cidr: string; readonly gateway: string }[];
  /** The static hosts of DHCP. */
  readonly hosts: readonly LibvirtDhcpHost[];
  readonly hasDhcp: boolean;
  /** The tags of the network's first prefix. Undefined unless ippool defined the network. */
  readonly tags: Tags | undefined;
}

/** A DHCP client and its address, from a static entry or a lease. */
export interface LibvirtDhcpHost {
  readonly ip: string;
  readonly mac: string | undefined;
  readonly hostname: string | undefined;
}

export interface DomainDefinition {
  readonly uuid: string;
  readonly name: string;
  readonly interfaces: readonly {
    readonly mac: string | undefined;
    /** The name of the libvirt network that the interface is attached to. */
    readonly network: string | undefined;
    readonly bridge: string | undefined;
    readonly portGroup?: string;
    /** The interface's device on the host, such as `vnet2`. */
    readonly tap?: string;
    /**
     * Set if the interface is in a VLAN other than the bridge's own. A VLAN inherited from its network or port group appears in the XML
     * only while the NIC is plugged in.
     */
    readonly isTagged?: true;
    /** Set if the link is down, as after `virsh domif-setlink`. */
    readonly isDown?: true;
    /** The addresses that libvirt itself configures, as it does for containers. */
    readonly ips: readonly string[];
  }[];
}

/** The settings of a network to define. */
export interface NewNetwork {
  readonly uuid: string;
  readonly name: string;
  readonly forward: string;
  readonly cidr: Cidr;
  readonly gateway: string;
  readonly tags: Tags;
}

/** The XML namespace of the `<metadata>` element that holds the tags. Existing networks store it, so it must never change. */
const NAMESPACE = 'urn:ippool:tags:1';

/** Parses the output of `virsh net-dumpxml`. @throws ProviderError */
export function parseNetworkXml(xml: string): NetworkDefinition {
  const root = rootOf(xml);
  const prefixes = below(root, 'ip').flatMap(prefixesOf);
  const hosts = below(root, 'ip', 'dhcp', 'host').flatMap(({ attributes }) => {
    const ip = canonicalAddress(attributes.ip);
    return ip ? [{ ip, mac: parseMac(attributes.mac ?? ''), hostname: attributes.name }] : [];
  });
  const bridge = below(root, 'bridge')[0]?.attributes.name;
  const element = findTags(root);
  const pairs =
    element && below(element, 'tag').map(({ attributes: { key = '', value = '' } }) => [key, value] as const);
  const tags = pairs && Object.fromEntries(pairs);
  return { ...identityOf(root), bridge, prefixes, hosts, hasDhcp: below(root, 'ip', 'dhcp').length > 0, tags };
}

/** The prefix of an `<ip>` element, if it has a valid one. */
export function prefixesOf({ attributes }: XmlElement): NetworkDefinition['prefixes'] {
  const gateway = canonicalAddress(attributes.address);
  if (gateway === undefined) return [];
  const length = attributes.prefix ?? prefixLength(gateway, attributes.netmask);
  return canonicalCidrs([`${gateway}/${length}`]).map((cidr) => ({ cidr, gateway }));
}

/** Builds the XML for `virsh net-define`. It has no DHCP range, so that libvirt does not assign addresses by itself. */
export function formatNetwork({ uuid, name, forward, cidr, gateway, tags }: NewNetwork): string {
  return `<network>
  <name>${escape(name)}</name>
  <uuid>${escape(uuid)}</uuid>
  <metadata>${formatTags(tags)}</metadata>
  ${forward === 'none' ? '' : `<forward mode="${escape(forward)}"/>`}
  <ip family="ipv${cidr.family}" address="${escape(gateway)}" prefix="${cidr.prefixLength}"/>
</network>`;
}

/** Replaces the tags in a definition, and leaves every other byte unchanged. A definition without a tags element is returned as it is. */
export function withTags(xml: string, tags: Tags): string {
  const element = findTags(rootOf(xml));
  return element ? xml.slice(0, element.start) + formatTags(tags) + xml.slice(element.end) : xml;
}

function findTags(root: XmlElement): XmlElement | undefined {
  return below(root, 'metadata', 'tags').find(({ attributes }) => attributes.xmlns === NAMESPACE);
}

function formatTags(tags: Tags): string {
  const elements = Object.entries(tags).map(([key, value]) => `<tag key="${escape(key)}" value="${escape(value)}"/>`);
  return `<tags xmlns="${NAMESPACE}">${elements.join('')}</tags>`;
}

export function escape(text: string): string {
  return text.replaceAll(/[<>&"']/g, (character) => `&#${character.charCodeAt(0)};`);
}

/** Parses the output of `virsh dumpxml`. @throws ProviderError */
export function parseDomain(xml: string): DomainDefinition {
  const root = rootOf(xml);
  // Skip interfaces of type `user`, whose addresses exist only inside the domain's process.
  const attached = below(root, 'devices', 'interface').filter(({ attributes }) => attributes.type !== 'user');
  const interfaces = attached.map((element) => {
    const { network, bridge, portgroup } = below(element, 'source')[0]?.attributes ?? {};
    const ips = below(element, 'ip').flatMap(({ attributes }) => canonicalAddress(attributes.address) ?? []);
    const mac = parseMac(below(element, 'mac')[0]?.attributes.address ?? '');
    const tap = below(element, 'target')[0]?.attributes.dev;
    return {
      mac,
      network,
      bridge,
      ips,
      ...(tap !== undefined && { tap }),
      ...(portgroup !== undefined && { portGroup: portgroup }),
      ...taggingOf(below(element, 'vlan')),
      ...(below(element, 'link')[0]?.attributes.state === 'down' && { isDown: true as const }),
    };
  });
  return { ...identityOf(root), interfaces };
}

/** Parses the input of the network hook `port-created`, as a domain with only that interface. @throws ProviderError */
export function parsePort(xml: string): DomainDefinition {
  const root = rootOf(xml);
  const [owner = root] = below(root, 'networkport', 'owner');
  const mac = parseMac(below(root, 'networkport', 'mac')[0]?.attributes.address ?? '');
  const network = below(root, 'network', 'name')[0]?.text;
  const bridge = below(root, 'networkport', 'plug')[0]?.attributes.bridge;
  return {
    ...identityOf(owner),
    interfaces: [{ mac, network, bridge, ips: [], ...taggingOf(below(root, 'networkport', 'vlan')) }],
  };
}

/** Whether a network puts the NICs of a port group into a VLAN. @param portGroup undefined for the default group @throws ProviderError */
export function isTagging(networkXml: string, portGroup: string | undefined): boolean {
  const root = rootOf(networkXml);
  const groups = below(root, 'portgroup').filter(({ attributes }) =>
    portGroup === undefined ? attributes.default === 'yes' : attributes.name === portGroup,
  );
  return taggingOf([...groups, root].flatMap((each) => below(each, 'vlan'))).isTagged === true;
}

/**
 * Determines whether a guest's untagged frames end up in another VLAN than the bridge's own. Only the first `<vlan>` counts, and its native
 * VLAN is used if it has one. By default, a bridge is in VLAN 0 on Open vSwitch, and in VLAN 1 on Linux.
 */
function taggingOf([vlan]: readonly XmlElement[]): { readonly isTagged?: true } {
  const tags = vlan ? below(vlan, 'tag').map(({ attributes }) => attributes) : [];
  const native = tags.filter(({ nativeMode }) => nativeMode !== undefined);
  const isPlain = tags.length === 0 || (native.length > 0 ? native : tags).some(({ id }) => id === '0' || id === '1');
  return isPlain ? {} : { isTagged: true };
}

/** Without a netmask, libvirt takes 64 for IPv6, and the class of the address for IPv4 (RFC 791 section 2.3). */
function prefixLength(ip: string, netmask = ''): number {
  const mask = parseAddress(netmask);
  if (mask) return mask.value.toString(2).replaceAll('0', '').length;
  if (ip.includes(':')) return 64;
  const first = Number.parseInt(ip);
  return first < 128 ? 8 : first < 192 ? 16 : 24;
}

/** @throws ProviderError */
export function rootOf(xml: string): XmlElement {
  try {
    const { root } = parseXml(xml, { includeOffsets: true });
    if (root) return root;
  } catch {
    // The parser's message quotes the definition, which may contain anything.
  }
  throw new ProviderError('transient', 'virsh printed a definition that is not valid XML');
}

function identityOf(root: XmlElement): { uuid: string; name: string } {
  return { uuid: below(root, 'uuid')[0]?.text ?? '', name: below(root, 'name')[0]?.text ?? '' };
}

/** Returns the descendants of an element at a path of element names. */
export function below(parent: XmlElement, ...[name, ...rest]: readonly string[]): XmlElement[] {
  if (name === undefined) return [parent];
  return parent.children.flatMap((child) =>
    child instanceof XmlElement && child.name === name ? below(child, ...rest) : [],
  );
}
