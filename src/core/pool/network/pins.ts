import type { Network } from './network.ts';

/** An address that a hypervisor's dnsmasq gives to one client without asking ippool, as after `virsh net-update … ip-dhcp-host`. */
export interface Pin {
  readonly offset: bigint;
  readonly ip: string;
  /** Undefined if the entry identifies its client in another way, such as by name. */
  readonly mac: string | undefined;
  readonly host: string;
}

/** Like sightings, pins only influence which address is chosen. */
export interface Pins {
  at(network: Network, offset: bigint): Pin[];
  /** Returns the pins of a MAC, in the order of their addresses. */
  of(network: Network, mac: string): Pin[];
}

/** Returns a pin that keeps an address from the NIC with this MAC. */
export function rivalPinAt(
  pins: Pins | undefined,
  network: Network,
  offset: bigint,
  mac: string | null | undefined,
): Pin | undefined {
  const all = pins?.at(network, offset) ?? [];
  return mac && all.some((pin) => pin.mac === mac) ? undefined : all[0];
}

/**
 * Leaves out the MAC, because the caller may be limited to another host, and a VM's ID and MAC suffice to take it over.
 *
 * @param pin omit it unless the caller may learn the name of the pin's host
 */
export function describePin(pin?: Pin): string {
  return `pinned to a client by a static host of dnsmasq${pin ? ` on ${pin.host}` : ''}`;
}

/** Returns the command that removes a pin from a libvirt network. @param network quoted for a shell */
export function unpinCommand(ip: string, network = 'NETWORK', flags = '--live --config'): string {
  return `virsh net-update ${network} delete ip-dhcp-host "<host ip='${ip}'/>" ${flags}`;
}
