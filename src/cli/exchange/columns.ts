import { parseTime } from '../../api/time.ts';
import type { BulkItem, NetworkAllocation } from '../../client/client.ts';
import { PoolError } from '../../errors.ts';
import { METADATA_FIELDS, type MetadataName } from '../../api/metadata-fields.ts';
import { formatMetadata, parseMetadata } from '../metadata.ts';
import { unescapeFormula } from '../../api/csv-cell.ts';

// Our own columns: what `export --format csv` writes and `import` and `allocate --from` take back.

/** A request that may name the end of its lease. */
export type ImportItem = BulkItem & { readonly expires_at?: string };

const METADATA = ['role', 'purpose', 'environment', 'labels'] as const;

export const COLUMNS = [
  'network',
  'ip',
  'end_ip',
  'count',
  'prefix',
  'vm_id',
  'nic',
  'hostname',
  'mac',
  'description',
  'tags',
  'status',
  'allocated_at',
  'expires_at',
  'id',
  'vrf',
  ...METADATA,
] as const;

export function cellsOf(allocation: NetworkAllocation): string[] {
  return COLUMNS.map((column) => {
    if (column === 'tags') return allocation.tags.join(',');
    if (column === 'labels') return formatMetadata('labels', allocation.labels);
    if (column === 'count' && (allocation.end_ip === undefined || allocation.prefix !== undefined)) return '';
    return String(allocation[column] ?? '');
  });
}

/** What a row asks for; the service checks it. */
export function itemOf(cells: Readonly<Record<string, string>>): ImportItem {
  const text = (name: string) => {
    const cell = cells[name];
    return cell === undefined ? undefined : unescapeFormula(cell).trim();
  };
  const number = (name: string) => {
    const cell = text(name);
    // What is no number goes on as it is, and is refused with the rule; so does one that a double would change.
    return cell === undefined ? undefined : /^\d{1,15}$/.test(cell) ? Number(cell) : cell;
  };
  const prefix = text('prefix');
  const given = {
    network: text('network') ?? text('network_id'),
    cidr: text('cidr'),
    vrf: text('vrf'),
    ip: text('ip') ?? prefix?.split('/')[0],
    count: number('count'),
    prefix_length: prefix === undefined ? number('prefix_length') : lengthOf(prefix),
    vm_id: text('vm_id'),
    nic: text('nic'),
    hostname: text('hostname'),
    mac: text('mac'),
    description: text('description'),
    tags: tagsOf(text('tags')),
    ttl: number('ttl'),
    expires_at: text('expires_at'),
    ...metadataOf(METADATA, text),
  };
  return Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined));
}

/** A request until a time, as a request for a number of seconds. @param now milliseconds since 1970 @throws PoolError `usage` */
export function withTtl({ expires_at, ...item }: ImportItem, now: number): BulkItem {
  if (expires_at === undefined || expires_at === '') return item;
  const at = parseTime(expires_at);
  if (typeof at !== 'number') throw new PoolError('usage', `expires_at ${expires_at} is invalid: ${at.message}`);
  return { ...item, ttl: Math.max(Math.ceil((at - now) / 1000), 1) };
}

/** The metadata in the cells of a row. What is not of its kind goes on as it is, and is refused with the rule. */
export function metadataOf(
  names: readonly MetadataName[],
  text: (name: string) => string | undefined,
): Readonly<Partial<Record<MetadataName, unknown>>> {
  const values = names.map((name) => {
    const cell = text(name);
    return [name, cell === undefined ? undefined : (parseMetadata(METADATA_FIELDS[name], cell) ?? cell)];
  });
  return Object.fromEntries(values) as Partial<Record<MetadataName, unknown>>;
}

export function tagsOf(cell: string | undefined): string[] | undefined {
  return cell
    ?.split(/[,;]/)
    .map((tag) => tag.trim())
    .filter((tag) => tag !== '');
}

function lengthOf(prefix: string): number | string {
  const [, digits = ''] = prefix.split('/');
  return /^\d+$/.test(digits) ? Number(digits) : prefix;
}
