import { lineError } from '../../base/input/file-error.ts';
import { linesOfItems, readJson } from '../../base/input/json.ts';
import { libvirtLeaseOf } from '../../base/linux/libvirt/leases.ts';
import { addressAt, type LeaseFileEntry } from './lease.ts';

/** Parses a lease file of libvirt, such as /var/lib/libvirt/dnsmasq/virbr0.status. @throws PoolError `usage`, `import_refused` */
export function parseLibvirtLeases(text: string, file: string): LeaseFileEntry[] {
  const entries = [readJson(text, file)].flat();
  const lines = linesOfItems(text).get('');
  return entries.map((entry, index) => {
    const line = lines?.[index] ?? 1;
    const { ip, mac, hostname, expiry } = libvirtLeaseOf(entry);
    if (expiry === undefined) throw lineError(file, line, 'starts an entry without an expiry-time in seconds');
    return { ip: addressAt(file, line, ip), expiry: expiry || Infinity, mac, hostname };
  });
}
