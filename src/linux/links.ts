import { type Cidr, enclosingNetwork } from '../net/cidr.ts';
import type { Iproute } from './iproute.ts';

// The network interfaces of this host, as ip(8) reports them.

export interface HostInterface {
  readonly name: string;
  readonly isBridge: boolean;
  /** Whether the link is a bridge or an internal port of Open vSwitch. */
  readonly isOpenVswitch: boolean;
  /** Whether the link is a bridge with VLAN filtering. */
  readonly isVlanAware: boolean;
  /** Set if the link is a VLAN interface. */
  readonly vlan: { readonly parent: string; readonly id: number } | undefined;
  /** The link's addresses, except link-local addresses. */
  readonly addresses: readonly { readonly ip: string; readonly cidr: Cidr }[];
  /** The bridge that this link is a port of. */
  readonly bridge: string | undefined;
  /** Whether the link is an isolated bridge port, which cannot reach other isolated ports. */
  readonly isIsolated: boolean;
}

export interface HostRoute {
  /** Undefined for a default route. */
  readonly to: Cidr | undefined;
  readonly via: string | undefined;
  readonly link: string | undefined;
}

interface ReportedLink {
  readonly ifname: string;
  readonly master?: string;
  /** The parent interface, for example of a VLAN. */
  readonly link?: string;
  readonly linkinfo?: {
    readonly info_kind?: string;
    readonly info_data?: { readonly vlan_filtering?: number; readonly id?: number };
    readonly info_slave_data?: { readonly isolated?: boolean };
  };
  readonly addr_info: readonly { readonly local: string; readonly prefixlen: number; readonly scope: string }[];
}

export async function readHostInterfaces(programs: Iproute): Promise<HostInterface[]> {
  const links = await report<ReportedLink>(programs, '-details', 'address');
  return links.map(({ ifname, master, link = '', linkinfo, addr_info }) => ({
    name: ifname,
    isBridge: linkinfo?.info_kind === 'bridge' || linkinfo?.info_kind === 'openvswitch',
    isOpenVswitch: linkinfo?.info_kind === 'openvswitch',
    isVlanAware: linkinfo?.info_data?.vlan_filtering === 1,
    vlan: linkinfo?.info_kind === 'vlan' ? { parent: link, id: linkinfo.info_data?.id ?? 0 } : undefined,
    addresses: addr_info.flatMap(({ local, prefixlen, scope }) => {
      const cidr = enclosingNetwork(`${local}/${prefixlen}`);
      return cidr && scope !== 'link' ? [{ ip: local, cidr }] : [];
    }),
    bridge: master,
    isIsolated: linkinfo?.info_slave_data?.isolated === true,
  }));
}

/** The IPv4 routes. */
export async function readRoutes(programs: Iproute): Promise<HostRoute[]> {
  const routes = await report<{ dst: string; gateway?: string; dev?: string }>(programs, 'route');
  return routes.map(({ dst, gateway, dev }) => ({
    to: enclosingNetwork(dst.includes('/') ? dst : `${dst}/32`),
    via: gateway,
    link: dev,
  }));
}

/** The IPv4 addresses that this host has recently seen on a link. */
export async function readRecentNeighbors(programs: Iproute, link: string): Promise<{ ip: string; mac: string }[]> {
  const neighbors = await report<{ dst: string; dev: string; lladdr?: string }>(programs, '-4', 'neighbor');
  return neighbors.flatMap(({ dst, dev, lladdr }) => (dev === link && lladdr ? [{ ip: dst, mac: lladdr }] : []));
}

/** Makes a link a port of its bridge again, after the bridge has been deleted and created. */
export async function reattach(programs: Iproute, { name, isIsolated }: HostInterface, bridge: string): Promise<void> {
  await programs.run('ip', 'link', 'set', 'dev', name, 'master', bridge);
  if (isIsolated) await programs.run('ip', 'link', 'set', 'dev', name, 'type', 'bridge_slave', 'isolated', 'on');
}

async function report<T>(programs: Iproute, ...args: readonly string[]): Promise<T[]> {
  return JSON.parse(await programs.run('ip', '-json', ...args)) as T[];
}
