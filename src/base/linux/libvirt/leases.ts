// The leases of a libvirt network, from its file (such as /var/lib/libvirt/dnsmasq/virbr0.status) or from virsh.
import { canonicalAddress } from '../../net/canonical.ts';
import { parseMac } from '../../net/mac.ts';
import type { LibvirtDhcpHost } from './definition.ts';

/** An entry of the file. The texts are not validated, and a field that is missing or has another type is undefined. */
export interface LibvirtLease {
  readonly ip: string | undefined;
  readonly mac: string | undefined;
  readonly hostname: string | undefined;
  /** Seconds since 1970, or 0 if the lease never expires. */
  readonly expiry: number | undefined;
  readonly clientId: string | undefined;
  /** These two are set for DHCPv6. */
  readonly iaid: string | undefined;
  readonly serverDuid: string | undefined;
}

/** Parses the file, which is empty before the first lease. @throws Error if it is not a list in JSON, as while libvirt writes it */
export function parseStatusFile(json: string): LibvirtLease[] {
  return (JSON.parse(json.trim() || '[]') as unknown[]).map(libvirtLeaseOf);
}

export function libvirtLeaseOf(entry: unknown): LibvirtLease {
  const fields = (entry ?? {}) as Readonly<Record<string, unknown>>;
  const text = (key: string) => (typeof fields[key] === 'string' ? fields[key] : undefined);
  const expiry = fields['expiry-time'];
  return {
    ip: text('ip-address'),
    mac: text('mac-address'),
    hostname: text('hostname'),
    expiry: typeof expiry === 'number' ? expiry : undefined,
    clientId: text('client-id'),
    iaid: text('iaid'),
    serverDuid: text('server-duid'),
  };
}

/** Parses the table of `virsh net-dhcp-leases`: expiry, MAC, protocol, address, hostname, and client id. */
export function parseVirshLeases(table: string): LibvirtDhcpHost[] {
  return [...table.matchAll(/(\S+) +ipv[46] +(\S+)\/\d+ +(\S+)/g)].flatMap(([, mac = '', address, hostname]) => {
    const ip = canonicalAddress(address);
    return ip ? [{ ip, mac: parseMac(mac), hostname: hostname === '-' ? undefined : hostname }] : [];
  });
}
