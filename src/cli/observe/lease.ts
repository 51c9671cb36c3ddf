import type { ObservedAddress } from '../../features/observed/resource.ts';
import { lineError, quotedExcerpt } from '../../base/input/file-error.ts';
import { addressIn, parseLooseMac } from '../../importer/formats/spelling.ts';
import { present } from '../../features/clouds/provider/present.ts';

/** An entry in the lease file of a DHCP server. A later entry replaces an earlier one for the same address. */
export interface LeaseFileEntry {
  /** The address in canonical form. */
  readonly ip: string;
  /** The end of the lease in seconds since 1970. Infinity means that it never expires, and 0 that it has been released. */
  readonly expiry: number;
  /** The MAC and the hostname are copied from the file without validation. */
  readonly mac?: string | undefined;
  readonly hostname?: string | undefined;
}

/**
 * Captures a hostname that the API accepts, without its final dot. Clients choose their hostnames, and one invalid name must not make the
 * API refuse the whole report.
 */
const HOSTNAME = /^(\P{C}{1,253}?)\.?$/u;

/** The addresses whose last lease has not expired. @param now milliseconds since 1970 */
export function leasedAddressesOf(leases: readonly LeaseFileEntry[], now: number): ObservedAddress[] {
  const active = [...new Map(leases.map((lease) => [lease.ip, lease])).values()].filter(
    ({ expiry }) => expiry * 1000 > now,
  );
  return active.map(({ ip, mac = '', hostname }) => {
    const known = present({ mac: parseLooseMac(mac), hostname: HOSTNAME.exec(hostname ?? '')?.[1] });
    return { kind: 'address', id: ip, ip, source: 'lease', ...known };
  });
}

/** The canonical text of an address in a file. @throws PoolError `import_refused` */
export function addressAt(file: string, line: number, text = ''): string {
  const ip = addressIn(text.trim());
  if (ip === undefined) {
    throw lineError(file, line, `has ${quotedExcerpt(text)} instead of an IP address: correct or remove the line`);
  }
  return ip;
}
