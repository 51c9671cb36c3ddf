import { leaseLabelOf } from '../../features/hypervisors/dnsmasq/lease-labels.ts';
import { lineError, type Warn } from '../../base/input/file-error.ts';
import { addressAt, type LeaseFileEntry } from './lease.ts';

/** An expiry below this value, a time in 2001, is the length of the lease: dnsmasq writes lengths on a machine without a clock. */
const FIRST_TIME = 1e9;

/**
 * Parses dnsmasq.leases. A line has the expiry (0 means never), the MAC address (for IPv6, the IAID), the address, the hostname, and the
 * client ID. `*` stands for a missing value. A lease label, which ippool's own dnsmasq has in place of the hostname, is left out.
 *
 * @throws PoolError `import_refused` that names the line
 */
export function parseDnsmasq(text: string, file: string, warn: Warn): LeaseFileEntry[] {
  const leases = text.split('\n').flatMap((content, index) => {
    const [first = '', mac, address, hostname] = content.trim().split(/\s+/);
    // Skip empty lines, comments, and lines that describe the server or add details to a lease.
    if (/^(?:$|#|duid$|vendorclass$|agent-info$)/.test(first)) return [];
    if (!/^\d+$/.test(first) || hostname === undefined) {
      throw lineError(file, index + 1, 'is not a dnsmasq lease: expected EXPIRY MAC ADDRESS HOSTNAME');
    }
    const ip = addressAt(file, index + 1, address);
    const expiry = Number(first) || Infinity;
    const isNamed = hostname !== '*' && hostname !== leaseLabelOf(ip);
    return { ip, expiry, mac: ip.includes(':') ? undefined : mac, hostname: isNamed ? hostname : undefined };
  });
  if (leases.some(({ expiry }) => expiry < FIRST_TIME)) {
    warn(`${file} has the lengths of leases instead of their ends, so these leases are reported as active`);
  }
  return leases.map((lease) => (lease.expiry < FIRST_TIME ? { ...lease, expiry: Infinity } : lease));
}
