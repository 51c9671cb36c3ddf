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
