// What the guests have. Nothing here knows how ippool stores it.

export const SEGMENTS = ['lan', 'lan6', 'storage'] as const;
export type Segment = (typeof SEGMENTS)[number];

export interface Network {
  readonly name: string;
  /** The beginning of each of its addresses, such as `10.1.0.`. */
  readonly prefix: string;
}

/** The networks of one VRF or tenant. The same ID in another realm is another guest. */
export interface Realm {
  readonly name: string;
  readonly vrf: string;
  readonly isTenant: boolean;
  readonly networks: Record<Segment, Network>;
  /** The network to which `lan` is being renumbered. */
  next?: Network;
  /** The secret with which its operator works. */
  token?: string;
}

export interface Nic {
  /** Empty for a first NIC of which the hypervisor tells neither a name nor a MAC. */
  name: string;
  readonly mac: string | undefined;
  readonly ips: Map<Segment, string>;
  /** The address that replaces that of `lan` when the renumbering ends. */
  nextIp?: string;
}

export interface Guest {
  readonly id: string;
  /** The name of its libvirt domain, if that is not its ID. */
  name?: string;
  readonly realm: Realm;
  host: string;
  isRunning: boolean;
  /** Whether its host has stopped it once, or the operator has named that host. */
  isPlaced?: boolean;
  nics: Nic[];
  /** The number of the NIC that was added last, as in `eth1`. */
  lastDevice: number;
  floatingIp?: string;
}

export function ipsOf({ nics, floatingIp }: Guest): string[] {
  return [...nics.flatMap((nic) => [...nic.ips.values(), nic.nextIp]), floatingIp].filter((ip) => ip !== undefined);
}

export function networksOf({ realm }: Guest, segments: Iterable<Segment>): string[] {
  return [...segments].map((segment) => realm.networks[segment].name);
}

export function cidrOf({ prefix }: Network): string {
  return prefix.includes(':') ? `${prefix}/64` : `${prefix}0/24`;
}

export const hasUuid = ({ id }: Guest) => id.length === 36;
