import type { BulkItem } from '../../../api/schemas/allocations.ts';
import { cidrField, invalid } from '../../../api/validation/fields.ts';
import { COUNT_LIMIT } from '../../../api/values/limits.ts';
import { formatAddress } from '../../../base/net/address.ts';
import { lastAddress, sizeOf } from '../../../base/net/cidr.ts';
import { parseRange } from '../../../base/net/range.ts';

/** The addresses that a body requests. If the fields are undefined, it requests any single address. */
export interface RequestedBlock {
  readonly ip: string | undefined;
  readonly count: number | undefined;
  readonly prefixLength: number | undefined;
}

type Member = 'ip' | 'ip_address' | 'end_ip' | 'count' | 'prefix' | 'prefix_length';
type Members = { readonly [Name in Member]?: BulkItem[Name] | undefined };

/**
 * Reads the addresses that a body requests. A response describes its addresses redundantly (`ip`, `end_ip`, `count`, `prefix`), and a
 * client may send it back, so all these fields are allowed together if they agree. A `prefix_length` next to a `count` is the network's
 * prefix length; the pool checks this.
 *
 * @throws PoolError `invalid_request` that names the field
 */
export function blockOf(body: Members): RequestedBlock {
  const ip = (body.ip ?? body.ip_address) || undefined;
  const prefixLength = body.prefix_length ?? undefined;
  const count = body.count === null || body.count === 0 ? undefined : body.count; // go-ipam sends 0 for an absent value
  if (body.prefix) return prefixOf(body.prefix, { ...body, ip, count });
  const range = body.end_ip ? countTo(body.end_ip, ip) : undefined;
  if (range !== undefined && count !== undefined && range !== BigInt(count)) throw contradiction('count', 'end_ip');
  const size = range ?? (count === undefined ? undefined : BigInt(count));
  if (size !== undefined && size > COUNT_LIMIT) {
    throw invalid(count === undefined ? 'end_ip' : 'count', `a range must have 1 to ${COUNT_LIMIT} addresses`);
  }
  return { ip, count: size === undefined ? undefined : Number(size), prefixLength };
}

function prefixOf(text: string, { ip, end_ip, count, prefix_length }: Members): RequestedBlock {
  const cidr = cidrField('prefix', text);
  const { family, base, prefixLength } = cidr;
  const first = formatAddress(family, base);
  const isSame = (other: string, value: bigint) => parseRange(other)?.first === value;
  if (ip && !isSame(ip, base)) throw contradiction('ip', 'prefix');
  if (end_ip && !isSame(end_ip, lastAddress(cidr))) throw contradiction('end_ip', 'prefix');
  if (count && BigInt(count) !== sizeOf(cidr)) throw contradiction('count', 'prefix');
  if (typeof prefix_length === 'number' && prefix_length !== prefixLength) {
    throw contradiction('prefix_length', 'prefix');
  }
  return { ip: first, count: undefined, prefixLength };
}

/** The number of addresses from the first to the last one. */
function countTo(last: string, first: string | undefined): bigint {
  if (first === undefined) throw invalid('end_ip', 'it requires ip, the first address of the range');
  const range = parseRange(`${first}-${last}`);
  if (range) return range.last - range.first + 1n;
  throw invalid('end_ip', `it must be an address after ${first.slice(0, 64)}`);
}

function contradiction(field: string, other: string) {
  return invalid(field, `it contradicts ${other}; omit one of them`);
}
