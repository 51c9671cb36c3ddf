// Parses phpIPAM's exports of subnets and of IP addresses (Administration > Import / Export), saved as CSV.
import type { ObservedAddress, ObservedNetwork, ObservedSubnet, Resource } from '../../features/observed/resource.ts';
import {
  type ColumnChoice,
  ColumnReader,
  type Fields,
  headingCounter,
  isChoiceOf,
  matchColumns,
  type Vocabulary,
} from '../../importer/formats/columns.ts';
import { fileError, lineError, quotedExcerpt, type Warn } from '../../base/input/file-error.ts';
import { networkIn, onOneLine, parseLooseMac } from '../../importer/formats/spelling.ts';
import { type Cidr, compareCidrs, contains, formatCidr } from '../../base/net/cidr.ts';
import { present } from '../../features/clouds/provider/present.ts';
import { flagOf } from '../../importer/columns/cells.ts';
import { checkChoices, type FileContent, tableNameOf, tablesOf, warnOfUnused } from '../../importer/rows/tables.ts';
import { lacksHeader } from '../../importer/rows/unknown-header.ts';
import { ADDRESS_FIELDS } from '../../importer/columns/vocabulary.ts';
import { addressAt } from './lease.ts';

/** A row of the export of subnets, or of the export of addresses. */
export interface PhpIpamRow {
  /** Each pair of section and VRF is a separate network, because phpIPAM allows the same prefix in each of them. */
  readonly network: { readonly id: string; readonly name: string };
  readonly cidr: Cidr | undefined;
  readonly name: string | undefined;
  /** Absent in the export of subnets. */
  readonly address?: Pick<ObservedAddress, 'ip' | 'mac' | 'hostname'>;
  readonly isGateway?: boolean;
}

const FIELDS: Vocabulary = Object.fromEntries(
  ['section', 'vrf', 'subnet', 'netmask', 'description', 'ip', 'mac', 'hostname', 'gateway'].map((field) => [
    field,
    ADDRESS_FIELDS[field] ?? [],
  ]),
);

/** Reads phpIPAM's export of subnets or of addresses. @throws PoolError `import_refused` that names the line, `usage` */
export async function readPhpIpam(
  content: FileContent,
  file: string,
  choices: readonly ColumnChoice[],
  warn: Warn,
): Promise<PhpIpamRow[]> {
  const count = headingCounter(FIELDS, ['subnet', 'ip'], choices);
  const tables = await tablesOf(content, file, count);
  // Check only the --map choices whose column is in this file, because the other choices may be meant for another file.
  checkChoices(
    choices.filter((choice) =>
      tables.some(({ header }) => header.cells.some((cell, at) => isChoiceOf(choice, cell, at))),
    ),
    tables,
    Object.keys(FIELDS),
  );
  if (tables.every(({ header }) => count(header.cells) === 0)) {
    if (tables.some(lacksHeader)) {
      throw fileError(
        file,
        'is not a lease file, and has no header: add one with the heading "IP Address" or "Subnet"',
      );
    }
    const remedy =
      "pass the DHCP server's own file, such as /var/lib/libvirt/dnsmasq/virbr0.status, export it from phpIPAM in English, or name the column with --map 'HEADING=ip'";
    throw fileError(file, `is not a lease file, and has no "Subnet" or "IP Address" column: ${remedy}`);
  }

  return tables.flatMap((table) => {
    const name = tableNameOf(table, file);
    if (count(table.header.cells) === 0) {
      warn(`Ignored ${name}: it has no "Subnet" or "IP Address" column`);
      return [];
    }

    const columns = matchColumns(table.header, FIELDS, choices, name);
    const reader = new ColumnReader(columns);
    const hasAddresses = columns.some(({ field }) => field === 'ip');
    const rows = [...table.rows].flatMap((row) => {
      const fields = reader.read(row);
      if (fields.subnet?.endsWith('(folder)')) {
        warn(`Left out line ${row.line} of ${name}: it is a folder`);
        return [];
      }
      const ip = hasAddresses ? addressAt(name, row.line, fields.ip?.replace(/\/\d+$/, '')) : undefined;
      return rowOf(fields, ip, name, row.line);
    });
    warnOfUnused(table, reader.ignored, warn);
    return rows;
  });
}

function rowOf(fields: Fields, ip: string | undefined, file: string, line: number): PhpIpamRow {
  const { section = 'phpipam', vrf = 'default', subnet, netmask = '', description, mac = '', hostname } = fields;
  const cidr = networkIn(subnet ?? '') ?? networkIn(`${subnet ?? ip ?? ''}/${netmask}`);
  if (!cidr && (subnet !== undefined || ip === undefined)) {
    throw lineError(file, line, `has ${quotedExcerpt(subnet ?? '')} instead of a subnet such as 10.0.0.0/24`);
  }
  const network = {
    id: onOneLine(`${section}/${vrf}`).normalize('NFC'),
    name: onOneLine(vrf === 'default' ? section : vrf),
  };
  const row = { network, cidr, name: description && onOneLine(description) };
  if (ip === undefined) return row;
  const address = { ip, ...present({ mac: parseLooseMac(mac), hostname: hostname && onOneLine(hostname) }) };
  return { ...row, address, isGateway: flagOf(fields.gateway) === true };
}

/**
 * Converts the rows of all exports to resources. If subnets are nested, the outermost become the prefixes of the network, and the innermost
 * become its subnets.
 */
export function toResources(rows: readonly PhpIpamRow[]): Resource[] {
  const byNetwork = Map.groupBy(rows, (row) => row.network.id);
  return [...byNetwork].flatMap(([id, own]) => resourcesOf({ id, name: own[0]?.network.name ?? id }, own));
}

function resourcesOf(network: PhpIpamRow['network'], rows: readonly PhpIpamRow[]): Resource[] {
  const { outermost, innermost } = splitNested(rows.flatMap(({ cidr }) => cidr ?? []));
  const subnets = new Map<string, ObservedSubnet>();
  const addresses = new Map<string, ObservedAddress>();

  for (const { cidr, name, address, isGateway } of rows) {
    const text = cidr ? formatCidr(cidr) : '';
    const subnet = innermost.has(text) ? `${network.id}/${text}` : undefined;
    if (subnet !== undefined) {
      const known = present({ name: address ? undefined : name, gateway: isGateway ? address?.ip : undefined });
      subnets.set(subnet, {
        kind: 'subnet',
        id: subnet,
        network: network.id,
        cidrs: [text],
        ...subnets.get(subnet),
        ...known,
      });
    }

    if (address) {
      const id = `${network.id}/${address.ip}`;
      addresses.set(id, {
        kind: 'address',
        id,
        ...address,
        source: 'static',
        network: network.id,
        ...present({ name, subnet }),
      });
    }
  }

  const whole: ObservedNetwork = { kind: 'network', ...network, cidrs: outermost.sort() };
  return [whole, ...subnets.values(), ...addresses.values()];
}

/** `outermost` are the prefixes that contain others and are not contained in any. `innermost` are the prefixes that contain no others. */
function splitNested(cidrs: readonly Cidr[]): { outermost: string[]; innermost: Set<string> } {
  // In this order, each prefix is followed directly by the prefixes that it contains.
  const sorted = [...new Map(cidrs.map((cidr) => [formatCidr(cidr), cidr])).values()].sort(compareCidrs);
  const outermost: Cidr[] = [];
  const innermost = new Set<string>();
  for (const [at, cidr] of sorted.entries()) {
    const next = sorted[at + 1];
    const outer = outermost.at(-1);
    if (!next || !contains(cidr, next)) innermost.add(formatCidr(cidr));
    else if (!outer || !contains(outer, cidr)) outermost.push(cidr);
  }
  return { outermost: outermost.map(formatCidr), innermost };
}
