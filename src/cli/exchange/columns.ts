import { formatMetadata } from '../../api/metadata/metadata-text.ts';
import { parseTime } from '../../api/values/time.ts';
import type { BulkItem, NetworkAllocation } from '../../client/client.ts';
import { PoolError } from '../../base/errors.ts';

// ippool's own CSV columns, which `export --format csv` writes, and `import` and `allocate --from` read.

const METADATA = ['role', 'purpose', 'environment', 'labels'] as const;

export const EXPORT_COLUMNS = [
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
  'floating',
  'host',
  'aliases',
  'ptr',
  'primary',
] as const;

export function cellsOf(allocation: NetworkAllocation): string[] {
  return EXPORT_COLUMNS.map((column) => {
    if (column === 'tags') return allocation.tags.join(',');
    if (column === 'labels') return formatMetadata('labels', allocation.labels);
    if (column === 'count' && (allocation.end_ip === undefined || allocation.prefix !== undefined)) return '';
    return String(allocation[column] ?? '');
  });
}

/**
 * Converts a row's `expires_at` to a `ttl` in seconds.
 *
 * @param now milliseconds since 1970
 *
 * @param where the file and line, for the message
 *
 * @throws PoolError `usage`
 */
export function withTtl({ expires_at, ...item }: BulkItem, now: number, where: string): BulkItem {
  if (!expires_at) return item;
  const at = parseTime(expires_at);
  if (typeof at !== 'number') {
    throw new PoolError('usage', `${where}: expires_at ${expires_at} is invalid: ${at.message}`);
  }
  return { ...item, ttl: Math.max(Math.ceil((at - now) / 1000), 1) };
}
