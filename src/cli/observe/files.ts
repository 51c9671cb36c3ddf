import { resolve } from 'node:path';
import type { ObservedAddress, Resource, ResourceKind } from '../../features/observed/resource.ts';
import type { ColumnChoice } from '../../importer/formats/columns.ts';
import { countLines } from '../../importer/formats/csv.ts';
import { fileError, reading, type Warn } from '../../base/input/file-error.ts';
import type { TextFormat } from '../../importer/formats/format.ts';
import { parseStatements } from '../../importer/formats/hosts/dhcpd-syntax.ts';
import { readDhcpd } from '../../importer/formats/hosts/dhcpd.ts';
import { readStaticHosts } from '../../importer/formats/hosts/read.ts';
import type { StaticHosts } from '../../importer/formats/hosts/static-hosts.ts';
import { readContent } from '../exchange/content.ts';
import { readText } from '../input/file.ts';
import { flagError } from '../parse/input.ts';
import { leasesOfDhcpd } from './dhcpd.ts';
import { parseDnsmasq } from './dnsmasq.ts';
import { olderKeaFiles, parseKea } from './kea.ts';
import { addressAt, leasedAddressesOf, type LeaseFileEntry } from './lease.ts';
import { parseLibvirtLeases } from './libvirt.ts';
import { type PhpIpamRow, readPhpIpam, toResources } from './phpipam.ts';

/** The resources that were read from a set of files. */
export interface FileContents {
  /** The kinds of resource that the files cover, even if they contain no resource of that kind. */
  readonly kinds: readonly ResourceKind[];
  readonly resources: readonly Resource[];
  /** Set if a file refers to hosts that are defined elsewhere. */
  readonly isPartial?: true;
}

interface Options {
  /** The --map choices, which apply only to exports of phpIPAM. */
  readonly columns?: readonly ColumnChoice[];
  readonly warn?: Warn;
  /** Called for each lease that has expired or was released. */
  readonly onExpired?: ((lease: LeaseFileEntry) => void) | undefined;
}

/** The leases and static hosts in one file of a DHCP server. */
interface Served {
  readonly leases: readonly LeaseFileEntry[];
  readonly fixed?: StaticHosts | undefined;
}

/**
 * Reads lease files and configurations of DHCP servers, hosts files, and exports of phpIPAM. The content of each decides its format.
 *
 * @param now milliseconds since 1970; leases that have expired by then are left out
 * @throws PoolError `usage` for a file that cannot be read, `import_refused` that names file and line
 */
export async function readFiles(
  files: readonly string[],
  now: number,
  { columns = [], warn = () => undefined, onExpired }: Options = {},
): Promise<FileContents> {
  const servers: (readonly ObservedAddress[])[] = [];
  const sheets: PhpIpamRow[][] = [];
  let isPartial = false;

  // The glob `kea-leases4.csv*` also matches Kea's older files. Skip them here: read on their own, they would revive released leases.
  const older = new Set(files.flatMap(olderKeaFiles).map((file) => resolve(file)));
  for (const file of files.filter((each) => !older.has(resolve(each)))) {
    const content = readContent(file);
    const served =
      content.format === 'workbook'
        ? undefined
        : reading(file, () => servedBy(content.format, content.text, file, warn));
    if (!served) {
      sheets.push(await reading(file, () => readPhpIpam(content, file, columns, warn)));
    } else {
      const leased = leasedAddressesOf(served.leases, now);
      if (leased.length === 0 && served.leases.length > 0) warn(`All leases in ${file} have expired or were released`);
      for (const lease of served.leases) if (lease.expiry * 1000 <= now) onExpired?.(lease);
      const found = [...leased, ...(served.fixed ? staticAddresses(served.fixed, file, warn) : [])];
      if (found.length + served.leases.length === 0 && content.format !== 'workbook') {
        warn(`${file} ${whyEmpty(content.text)}`);
      }
      servers.push(found);
    }
    isPartial ||= served?.fixed?.skipped.some(({ hidesHosts }) => hidesHosts) ?? false;
  }

  if (columns.length > 0 && sheets.length === 0) throw flagError('map', 'needs a table, such as an export of phpIPAM');
  if (isPartial) warn('Hosts in other files may be missing, so nothing is marked as stale');

  const rows = sheets.flat();
  const addresses = new Map(servers.flat().map((each) => [each.id, each]));
  const kinds: ResourceKind[] = sheets.length > 0 ? ['network', 'subnet'] : [];
  if (servers.length > 0 || rows.some(({ address }) => address)) kinds.push('address');
  return { kinds, resources: [...toResources(rows), ...addresses.values()], ...(isPartial && { isPartial }) };
}

function whyEmpty(text: string): string {
  return /^# \S+ [\da-f]+ \w+ \S+ -?\d+ /m.test(text)
    ? "has no leases that ippool can read: it is in the format of OpenWrt's odhcpd. Import them from a CSV file with the header ip,mac,hostname"
    : 'has no leases or static hosts';
}

/** Parses a file of a DHCP server. Returns undefined if the file is a table instead, such as an export of phpIPAM. */
function servedBy(format: TextFormat, text: string, file: string, warn: Warn): Served | undefined {
  countLines(text, file);
  // A server without leases writes an empty file, or an empty list.
  if (!/^[ \t]*[^#\s]/m.test(text) || /^\s*\[\s*\]\s*$/.test(text)) return { leases: [] };
  switch (format) {
    case 'table':
      // A dnsmasq lease file with only one truncated line is misdetected as a table. No real table looks like that, so let the dnsmasq
      // parser report the error.
      return /^\s*\d+ \S+(?: \S+)?\s*$/.test(text) ? { leases: parseDnsmasq(text, file, warn) } : undefined;
    case 'json':
      throw fileError(file, "is JSON, but neither Kea's configuration nor a lease file of libvirt");
    case 'dnsmasq-leases':
      return { leases: parseDnsmasq(text, file, warn) };
    case 'libvirt-leases':
      return { leases: parseLibvirtLeases(text, file) };
    case 'kea-leases': {
      const earlier = olderKeaFiles(file).flatMap((each) => parseKea(readText(each, 'FILE'), each));
      return { leases: [...earlier, ...parseKea(text, file)] };
    }
    case 'dhcpd': {
      const statements = parseStatements(text, file);
      return { leases: leasesOfDhcpd(statements, file), fixed: readDhcpd(statements, file) };
    }
    default:
      return { leases: [], fixed: readStaticHosts(format, text, file) };
  }
}

function staticAddresses({ hosts, skipped }: StaticHosts, file: string, warn: Warn): ObservedAddress[] {
  for (const { line, reason } of skipped) warn(`Left out line ${line} of ${file}: ${reason}`);
  const entries = hosts.flatMap(({ line, ip, mac, name, hostname = name }) => {
    if (!ip.includes('/')) return { ip: addressAt(file, line, ip), expiry: Infinity, mac, hostname };
    warn(`Left out line ${line} of ${file}: ${ip} is a prefix, not an address`);
    return [];
  });
  return leasedAddressesOf(entries, 0).map((address) => ({ ...address, source: 'static' }));
}
