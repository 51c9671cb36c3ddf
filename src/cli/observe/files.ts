import { resolve } from 'node:path';
import type { Resource, ResourceKind } from '../../drift/resource.ts';
import { readDecoded } from '../exchange/decode.ts';
import { parseDhcpd } from './dhcpd.ts';
import { parseDnsmasq } from './dnsmasq.ts';
import { olderKeaFiles, parseKea } from './kea.ts';
import { type Lease, toAddresses } from './lease.ts';
import { parsePhpIpam, type PhpIpamRow, toResources } from './phpipam.ts';

/** What files contain. */
export interface FileContents {
  /** Those that the files list, even if there is none of them. */
  readonly kinds: readonly ResourceKind[];
  readonly resources: readonly Resource[];
}

/**
 * Reads lease files of dnsmasq, Kea, and ISC DHCP, and exports of phpIPAM. The content of each decides its format.
 *
 * @param now milliseconds since 1970; leases that have expired by then are left out
 * @throws PoolError `usage` for a file that cannot be read, `import_refused` that names file and line
 */
export async function readFiles(files: readonly string[], now: number): Promise<FileContents> {
  const servers: Lease[][] = [];
  const sheets: PhpIpamRow[][] = [];
  // `kea-leases4.csv*` names the older files, too. On their own, they would bring back leases that have been released since.
  const older = new Set(files.flatMap(olderKeaFiles).map((file) => resolve(file)));
  for (const file of files.filter((each) => !older.has(resolve(each)))) {
    const text = readDecoded(file);
    const leases = await parseLeases(text, file);
    if (leases) servers.push(leases);
    else sheets.push(await parsePhpIpam(text, file));
  }
  const rows = sheets.flat();
  const leased = new Map(servers.flatMap((leases) => toAddresses(leases, now)).map((each) => [each.id, each]));
  const kinds: ResourceKind[] = sheets.length > 0 ? ['network', 'subnet'] : [];
  if (servers.length > 0 || rows.some(({ address }) => address)) kinds.push('address');
  return { kinds, resources: [...toResources(rows), ...leased.values()] };
}

/** Undefined if it is no lease file. An empty file is that of a server without leases. */
async function parseLeases(text: string, file: string): Promise<Lease[] | undefined> {
  const first = /^[ \t]*([^#\s].*)/m.exec(text)?.[1] ?? '';
  if (/^(?:$|\d+\s|duid\s)/.test(first)) return parseDnsmasq(text, file);
  if (/^(?:authoring-byte-order|server-duid|lease|ia-\w\w|failover|host)\s/.test(first)) return parseDhcpd(text, file);
  if (!/^address,(?:hwaddr|duid),/.test(first)) return undefined;
  const earlier = await Promise.all(olderKeaFiles(file).map((each) => parseKea(readDecoded(each), each)));
  return [...earlier.flat(), ...(await parseKea(text, file))];
}
