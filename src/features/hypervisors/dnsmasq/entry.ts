import type { DefaultRoute, GuestNetwork } from '../guest/dhcp.ts';
import { parseAddress } from '../../../base/net/address.ts';
import type { GivenNames, NameSpace } from '../../../base/net/host-name.ts';

/** The settings that differ from one dnsmasq to another. */
export interface OwnSettings {
  /** The paths of a dnsmasq that another program, such as libvirt, configures. A file without a path here is in our folder. */
  readonly pidFile?: string | undefined;
  readonly leasesFile?: string | undefined;
  /** A valid DNS domain whose queries are never forwarded. */
  readonly localDomain?: string | undefined;
  /** Whether reverse queries for the subnets are never forwarded. */
  readonly hasLocalReverse?: boolean | undefined;
  /** The plain bridge on which dnsmasq listens, if that is known. */
  readonly bridge?: string | undefined;
}

/** A subnet, and the settings that its guests get. Addresses of the other family are ignored. */
export type DnsmasqSubnet = GuestNetwork & NameSpace;

/** Returns the gateway of a routed IPv4 subnet. A host that owns the gateway address can serve the subnet without an address inside it. */
export function routedGatewayOf({ cidr, gateway, gateway_on_link, point_to_point }: DnsmasqSubnet): string | undefined {
  const isRouted = cidr.family === 4 && (gateway_on_link ?? point_to_point);
  return isRouted && gateway && parseAddress(gateway) ? gateway : undefined;
}

/** An address that dnsmasq serves. If several have the same MAC, {@link ./mac-claims.ts} decides which of them DHCP offers. */
export interface DnsmasqEntry extends GivenNames {
  /** In the form of `formatAddress`. */
  readonly ip: string;
  readonly subnet: DnsmasqSubnet;
  /** The MAC of the NIC. Without one, DHCP does not serve the address. */
  readonly mac?: string | undefined;
  /** Breaks the tie if a MAC has several addresses, and neither the files nor the leases show which one it uses. The lowest rank wins. */
  readonly rank?: number | undefined;
  readonly defaultRoute?: DefaultRoute | undefined;
  /** The ID of the VM that has the MAC. */
  readonly vm?: string | undefined;
  /** The address may go to another guest at any time, so it gets the shortest lease that dnsmasq allows. */
  readonly isTemporary?: boolean | undefined;
}
