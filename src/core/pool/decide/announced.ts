import { PoolError } from '../../../base/errors.ts';
import { parseAddress } from '../../../base/net/address.ts';
import { type Cidr, contains, firstHost, formatCidr, lastHost } from '../../../base/net/cidr.ts';
import type { Metadata } from '../network/metadata.ts';

// The next hops and servers that a network announces to its VMs must stay usable when its CIDR changes.

/** Whether an address lies in a CIDR. */
export function isInside(cidr: Cidr, ip: string): boolean {
  const address = parseAddress(ip);
  return address !== undefined && contains(cidr, address);
}

/**
 * Refuses a next hop or server that would be the network or broadcast address of the CIDR, and a next hop that would end up outside a
 * network without `gateway_on_link`. A server may lie outside, because VMs reach it through a router.
 *
 * @param before the network before the change. A problem that it already had does not block other changes.
 * @throws PoolError `invalid_request`
 */
export function refuseUnusable(
  cidr: Cidr,
  meta: Metadata | undefined,
  before?: { readonly cidr: Cidr; readonly meta: Metadata | undefined },
): void {
  for (const { field, what, ip } of announcedIn(meta)) {
    if (isEnd(cidr, ip)) {
      if (before && isEnd(before.cidr, ip) && announcedIn(before.meta).some((old) => old.ip === ip)) continue;
      const text = `The ${what} ${ip} would be the network or broadcast address of ${formatCidr(cidr)}: change ${field} first`;
      throw new PoolError('invalid_request', text, { field, ip });
    }
    if (field === 'routes' && !meta?.gateway_on_link && before && isInside(before.cidr, ip) && !isInside(cidr, ip)) {
      const text = `The next hop ${ip} would be outside ${formatCidr(cidr)}, where VMs cannot reach it: change routes first`;
      throw new PoolError('invalid_request', text, { field, ip });
    }
  }
}

function announcedIn({ dns_servers = [], ntp_servers = [], boot_server, routes = [] }: Metadata = {}) {
  return [
    ...dns_servers.map((ip) => ({ field: 'dns_servers', what: 'DNS server', ip })),
    ...ntp_servers.map((ip) => ({ field: 'ntp_servers', what: 'NTP server', ip })),
    ...(boot_server ? [{ field: 'boot_server', what: 'boot server', ip: boot_server }] : []),
    ...routes.map(({ via: ip }) => ({ field: 'routes', what: 'next hop', ip })),
  ];
}

function isEnd(cidr: Cidr, ip: string): boolean {
  const address = parseAddress(ip);
  if (!address || !contains(cidr, address)) return false;
  return address.value < firstHost(cidr) || address.value > lastHost(cidr);
}
