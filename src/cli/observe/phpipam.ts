// The exports of subnets and of IP addresses under Administration > Import / Export, saved as CSV.
import type { ObservedAddress, ObservedNetwork, ObservedSubnet, Resource } from '../../drift/resource.ts';
import { PoolError } from '../../errors.ts';
import { type Cidr, contains, enclosingNetwork, formatCidr } from '../../net/cidr.ts';
import { parseMac } from '../../net/mac.ts';
import { present } from '../../provider/present.ts';
import { readCsv } from '../exchange/csv.ts';
import { addressAt, lineError } from './lease.ts';

/** A row of either export. */
export interface PhpIpamRow {
  /** phpIPAM permits the same prefix in each section and VRF, so that each pair is a network. */
  readonly network: { readonly id: string; readonly name: string };
  readonly cidr: Cidr | undefined;
  readonly name: string | undefined;
  /** Absent in the export of subnets. */
  readonly address?: Pick<ObservedAddress, 'ip' | 'mac' | 'hostname'>;
  readonly isGateway?: boolean;
}

const isHead = (columns: readonly string[]) => columns.includes('subnet') || columns.includes('ip_address');

/** Parses either export. @throws PoolError `import_refused` that names the line */
export async function parsePhpIpam(text: string, file: string): Promise<PhpIpamRow[]> {
  const { columns, rows } = await readCsv(text, file, isHead);
  if (!isHead(columns)) {
    const problem =
      'is not a lease file, and has no "Subnet" or "IP Address" column: export it from phpIPAM in English';
    throw new PoolError('import_refused', `${file} ${problem}`, { field: 'FILE' });
  }
  return rows.flatMap(({ line, cells }): PhpIpamRow | [] => {
    const {
      section = 'phpipam',
      vrf = 'default',
      subnet,
      description: name,
      ip_address,
      mac = '',
      hostname,
      gateway,
    } = cells;
    if (subnet?.endsWith('(folder)')) return [];
    const cidr = enclosingNetwork(subnet?.trim() ?? '');
    const hasAddresses = columns.includes('ip_address');
    if (!cidr && (subnet !== undefined || !hasAddresses)) {
      throw lineError(file, line, `has "${subnet ?? ''}" instead of a subnet such as 10.0.0.0/24`);
    }
    const row = { network: { id: `${section}/${vrf}`, name: vrf === 'default' ? section : vrf }, cidr, name };
    if (!hasAddresses) return row;
    const address = { ip: addressAt(file, line, ip_address), ...present({ mac: parseMac(mac.trim()), hostname }) };
    return { ...row, address, isGateway: gateway === 'Yes' };
  });
}

/** What the rows of all exports describe. Of nested subnets, the outermost are prefixes of the network, and the innermost subnets. */
export function toResources(rows: readonly PhpIpamRow[]): Resource[] {
  const byNetwork = new Map<string, PhpIpamRow[]>();
  for (const row of rows) {
    const own = byNetwork.get(row.network.id) ?? [];
    own.push(row);
    byNetwork.set(row.network.id, own);
  }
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

/** The prefixes that contain others and lie in none, and those that contain none. */
function splitNested(cidrs: readonly Cidr[]): { outermost: string[]; innermost: Set<string> } {
  // In this order, what a prefix contains follows it directly.
  const sorted = [...new Map(cidrs.map((cidr) => [formatCidr(cidr), cidr])).values()].sort(
    (a, b) => a.family - b.family || Number(a.base - b.base) || a.prefixLength - b.prefixLength,
  );
  const outermost: Cidr[] = [];
  const innermost = new Set<string>();
  for (const [at, cidr] of sorted.entries()) {
    const [next, outer] = [sorted[at + 1], outermost.at(-1)];
    if (!next || !contains(cidr, next)) innermost.add(formatCidr(cidr));
    else if (!outer || !contains(outer, cidr)) outermost.push(cidr);
  }
  return { outermost: outermost.map(formatCidr), innermost };
}
