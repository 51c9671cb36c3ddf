// The network interfaces and routes of this host, as ip(8) and bridge(8) report them.
import { type Cidr, enclosingNetwork } from '../net/cidr.ts';
import { parseMac } from '../net/mac.ts';
import type { Iproute } from './iproute.ts';

/** Proxmox VE connects a container, or a guest behind its firewall, with a veth instead of a tap. */
const PROXMOX_PORT = /^(?:fwpr\d+p|veth\d+i)\d+$/;

export interface HostInterface {
  readonly name: string;
  readonly mac: string | undefined;
  /** Whether the link is switched on. It may still lack a carrier. */
  readonly isUp: boolean;
  readonly isLoopback: boolean;
  /** Whether the link is the host's end of a guest's NIC. */
  readonly isOfGuest: boolean;
  readonly isBridge: boolean;
  /** Whether the link is a bridge or an internal port of Open vSwitch. */
  readonly isOpenVswitch: boolean;
  /** Whether the link is a bridge with VLAN filtering. */
  readonly isVlanAware: boolean;
  /** Set if the link is a VLAN interface. */
  readonly vlan: { readonly parent: string; readonly id: number } | undefined;
  /** The link's addresses, except link-local addresses. */
  readonly addresses: readonly InterfaceAddress[];
  /** The bridge that this link is a port of. */
  readonly bridge: string | undefined;
  /** Whether the link is an isolated bridge port, which cannot reach other isolated ports. */
  readonly isIsolated: boolean;
}

interface InterfaceAddress {
  readonly ip: string;
  readonly cidr: Cidr;
  /** The prefix at the other end of a point-to-point link. */
  readonly peer: Cidr | undefined;
  readonly isGlobal: boolean;
  /** Whether it is a temporary IPv6 address of RFC 8981. */
  readonly isTemporary: boolean;
  /** Whether the link already had an IPv4 address in the same subnet. */
  readonly isSecondary: boolean;
}

export interface HostRoute {
  /** Undefined for a default route. */
  readonly to: Cidr | undefined;
  readonly via: string | undefined;
  readonly link: string | undefined;
}

interface ReportedLink {
  readonly ifname: string;
  readonly address?: string;
  readonly flags?: readonly string[];
  readonly link_type?: string;
  readonly master?: string;
  /** The parent interface, for example of a VLAN. */
  readonly link?: string;
  readonly linkinfo?: {
    readonly info_kind?: string;
    readonly info_data?: { readonly vlan_filtering?: number; readonly id?: number };
    readonly info_slave_data?: { readonly isolated?: boolean };
  };
  readonly addr_info: readonly ReportedAddress[];
}

interface ReportedAddress {
  readonly local: string;
  /** The address of the peer. */
  readonly address?: string;
  readonly prefixlen: number;
  readonly scope: string;
  readonly temporary?: boolean;
  readonly secondary?: boolean;
}

/** Parses the output of `ip -json address`. Only `-details` shows the kinds of links. @throws Error if it is not a list in JSON */
export function parseHostInterfaces(json: string): HostInterface[] {
  const links = JSON.parse(json) as ReportedLink[];
  return links.map(({ ifname, address = '', flags = [], link_type, master, link = '', linkinfo, addr_info }) => ({
    name: ifname,
    mac: parseMac(address),
    isUp: flags.includes('UP'),
    isLoopback: link_type === 'loopback',
    isOfGuest: linkinfo?.info_kind === 'tun' || PROXMOX_PORT.test(ifname),
    isBridge: linkinfo?.info_kind === 'bridge' || linkinfo?.info_kind === 'openvswitch',
    isOpenVswitch: linkinfo?.info_kind === 'openvswitch',
    isVlanAware: linkinfo?.info_data?.vlan_filtering === 1,
    vlan: linkinfo?.info_kind === 'vlan' ? { parent: link, id: linkinfo.info_data?.id ?? 0 } : undefined,
    addresses: addr_info.flatMap((each) => interfaceAddressOf(each) ?? []),
    bridge: master,
    isIsolated: linkinfo?.info_slave_data?.isolated === true,
  }));
}

function interfaceAddressOf(reported: ReportedAddress): InterfaceAddress | undefined {
  const { local, address, prefixlen, scope, temporary = false, secondary = false } = reported;
  const cidr = enclosingNetwork(`${local}/${prefixlen}`);
  if (cidr === undefined || scope === 'link') return undefined;
  const peer = address === undefined ? undefined : enclosingNetwork(`${address}/${prefixlen}`);
  return { ip: local, cidr, peer, isGlobal: scope === 'global', isTemporary: temporary, isSecondary: secondary };
}

export async function readHostInterfaces(programs: Iproute): Promise<HostInterface[]> {
  return parseHostInterfaces(await programs.run('ip', '-json', '-details', 'address'));
}

/** The IPv4 routes. */
export async function readRoutes(programs: Iproute): Promise<HostRoute[]> {
  const routes = await report<{ dst: string; gateway?: string; dev?: string }>(programs, 'ip', 'route');
  return routes.map(({ dst, gateway, dev }) => ({
    to: enclosingNetwork(dst.includes('/') ? dst : `${dst}/32`),
    via: gateway,
    link: dev,
  }));
}

/** The link of the first default route, or undefined if there is no such route, or if it has several links. */
export async function readDefaultLink(programs: Iproute, family: 4 | 6): Promise<string | undefined> {
  return (await report<{ dev?: string }>(programs, 'ip', `-${family}`, 'route', 'show', 'default'))[0]?.dev;
}

/** The MACs that bridges have learned on the ports of local guests. */
export async function readGuestPorts(
  programs: Iproute,
  links: readonly HostInterface[],
): Promise<{ mac: string; bridge: string }[]> {
  const ports = new Set(links.filter(({ isOfGuest }) => isOfGuest).map(({ name }) => name));
  if (ports.size === 0) return [];
  type Row = { mac: string; ifname: string; master?: string; state?: string };
  return (await report<Row>(programs, 'bridge', 'fdb', 'show')).flatMap(({ mac: text, ifname, master, state }) => {
    // A permanent entry is the host's own end of the port.
    const mac = ports.has(ifname) && state !== 'permanent' ? parseMac(text) : undefined;
    return mac === undefined || master === undefined ? [] : [{ mac, bridge: master }];
  });
}

/** Makes a link a port of its bridge again, after the bridge has been deleted and created. */
export async function reattach(programs: Iproute, { name, isIsolated }: HostInterface, bridge: string): Promise<void> {
  await programs.run('ip', 'link', 'set', 'dev', name, 'master', bridge);
  if (isIsolated) await programs.run('ip', 'link', 'set', 'dev', name, 'type', 'bridge_slave', 'isolated', 'on');
}

async function report<Row>(programs: Iproute, program: 'ip' | 'bridge', ...args: readonly string[]): Promise<Row[]> {
  return JSON.parse(await programs.run(program, '-json', ...args)) as Row[];
}
