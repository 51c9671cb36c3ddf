import { addressAt, lineError, type Lease } from './lease.ts';

/**
 * Parses dnsmasq.leases. A line has the expiry (0: never), the MAC address (for IPv6, the IAID), the address, the hostname, and
 * the client's id; `*` is none.
 *
 * @throws PoolError `import_refused` that names the line
 */
export function parseDnsmasq(text: string, file: string): Lease[] {
  return text.split(/\r\n?|\n/).flatMap((content, index) => {
    const [first = '', mac, address, hostname] = content.trim().split(/\s+/);
    // These describe the server, or add to a lease.
    if (/^(?:$|#|duid$|vendorclass$|agent-info$)/.test(first)) return [];
    if (!/^\d+$/.test(first) || hostname === undefined) {
      throw lineError(file, index + 1, 'is not a dnsmasq lease: expected EXPIRY MAC ADDRESS HOSTNAME');
    }
    const ip = addressAt(file, index + 1, address);
    const expiry = Number(first) || Infinity;
    return { ip, expiry, mac: ip.includes(':') ? undefined : mac, hostname: hostname === '*' ? undefined : hostname };
  });
}
