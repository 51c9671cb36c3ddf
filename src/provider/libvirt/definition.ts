// The XML of networks and domains: https://libvirt.org/formatnetwork.html, https://libvirt.org/formatdomain.html
import { parseXml, XmlElement } from '@rgrove/parse-xml';
import { parseAddress } from '../../net/address.ts';
import { parseMac } from '../../net/mac.ts';
import { canonicalAddress, canonicalCidrs } from '../canonical.ts';
import { ProviderError } from '../error.ts';

export interface NetworkDefinition {
  readonly uuid: string;
  readonly name: string;
  readonly bridge: string | undefined;
  /** In the order of the definition. `gateway` is the address of the host. */
  readonly prefixes: readonly { readonly cidr: string; readonly gateway: string }[];
  /** The static hosts of DHCP. */
  readonly hosts: readonly Host[];
  readonly hasDhcp: boolean;
}

/** Who gets an address from DHCP. */
export interface Host {
  readonly ip: string;
  readonly mac: string | undefined;
  readonly hostname: string | undefined;
}

export interface DomainDefinition {
  readonly uuid: string;
  readonly name: string;
  readonly interfaces: readonly {
    readonly mac: string | undefined;
    /** The name of a network. */
    readonly network: string | undefined;
    readonly bridge: string | undefined;
    /** Those that libvirt configures itself, as in a container. */
    readonly ips: readonly string[];
  }[];
}

/** Parses the output of `virsh net-dumpxml`. @throws ProviderError */
export function parseNetwork(xml: string): NetworkDefinition {
  const root = rootOf(xml);
  const prefixes = below(root, 'ip').flatMap(({ attributes }) => {
    const gateway = canonicalAddress(attributes.address);
    if (gateway === undefined) return [];
    const length = attributes.prefix ?? prefixLength(gateway, attributes.netmask);
    return canonicalCidrs([`${gateway}/${length}`]).map((cidr) => ({ cidr, gateway }));
  });
  const hosts = below(root, 'ip', 'dhcp', 'host').flatMap(({ attributes }) => {
    const ip = canonicalAddress(attributes.ip);
    return ip ? [{ ip, mac: parseMac(attributes.mac ?? ''), hostname: attributes.name }] : [];
  });
  const bridge = below(root, 'bridge')[0]?.attributes.name;
  return { ...identityOf(root), bridge, prefixes, hosts, hasDhcp: below(root, 'ip', 'dhcp').length > 0 };
}

/** Parses the output of `virsh dumpxml`. @throws ProviderError */
export function parseDomain(xml: string): DomainDefinition {
  const root = rootOf(xml);
  // The addresses of the type `user` exist only inside the process of the domain.
  const attached = below(root, 'devices', 'interface').filter(({ attributes }) => attributes.type !== 'user');
  const interfaces = attached.map((element) => {
    const { network, bridge } = below(element, 'source')[0]?.attributes ?? {};
    const ips = below(element, 'ip').flatMap(({ attributes }) => canonicalAddress(attributes.address) ?? []);
    return { mac: parseMac(below(element, 'mac')[0]?.attributes.address ?? ''), network, bridge, ips };
  });
  return { ...identityOf(root), interfaces };
}

/** Parses the table of `virsh net-dhcp-leases`: expiry, MAC, protocol, address, hostname, and client id. */
export function parseLeases(table: string): Host[] {
  return [...table.matchAll(/(\S+) +ipv[46] +(\S+)\/\d+ +(\S+)/g)].flatMap(([, mac = '', address, hostname]) => {
    const ip = canonicalAddress(address);
    return ip ? [{ ip, mac: parseMac(mac), hostname: hostname === '-' ? undefined : hostname }] : [];
  });
}

/** Without a netmask, libvirt takes 64 for IPv6, and the class of the address for IPv4 (RFC 791 section 2.3). */
function prefixLength(ip: string, netmask = ''): number {
  const mask = parseAddress(netmask);
  if (mask) return mask.value.toString(2).replaceAll('0', '').length;
  if (ip.includes(':')) return 64;
  const first = Number.parseInt(ip);
  return first < 128 ? 8 : first < 192 ? 16 : 24;
}

function rootOf(xml: string): XmlElement {
  try {
    const { root } = parseXml(xml);
    if (root) return root;
  } catch {
    // The parser's message quotes the definition, which may contain anything.
  }
  throw new ProviderError('transient', 'virsh has printed a definition that is no XML');
}

function identityOf(root: XmlElement): { uuid: string; name: string } {
  return { uuid: below(root, 'uuid')[0]?.text ?? '', name: below(root, 'name')[0]?.text ?? '' };
}

/** The elements at a path of names. */
function below(parent: XmlElement, ...[name, ...rest]: readonly string[]): XmlElement[] {
  if (name === undefined) return [parent];
  return parent.children.flatMap((child) =>
    child instanceof XmlElement && child.name === name ? below(child, ...rest) : [],
  );
}
