import { PoolError } from '../../errors.ts';
import { type Cidr, firstHost, formatCidr, lastAddress, lastHost } from '../../net/cidr.ts';
import { formatRange, parseRange, type Range } from '../../net/range.ts';
import type { PoolSettings } from '../pool-settings.ts';

/** A pool as requested, with a range or with a share of the network. Undefined or null: as in the network. */
export type PoolSpec = {
  readonly name: string;
  readonly range?: Range | undefined;
  readonly share?: number | undefined;
} & {
  readonly [Name in Exclude<keyof PoolSettings, 'name' | 'range'>]?: PoolSettings[Name] | null | undefined;
};

/** In hundredths of a percent. */
const WHOLE = 10_000n;

/**
 * The pools that a network will have. One that is requested as a share gets the first part of the network that no other pool
 * has; a repeated request leaves it where it is.
 *
 * @param specs undefined: those that it has
 * @throws PoolError `invalid_request`
 */
export function poolsFor(
  cidr: Cidr,
  specs: readonly PoolSpec[] | undefined,
  before: readonly PoolSettings[] = [],
): readonly PoolSettings[] {
  if (!specs) {
    for (const { name, range } of before) refuseOutside(cidr, name, parseRange(range));
    return before;
  }
  const taken: (Range & { readonly name: string })[] = [];
  const take = (name: string, range: Range) => {
    refuseOutside(cidr, name, range);
    const other = taken.find(overlaps(range));
    if (other) throw invalid(`${name} overlaps ${other.name} (${formatRange(other)})`);
    taken.push({ name, ...range });
  };
  for (const [index, { name, range, share }] of specs.entries()) {
    if (specs.findIndex((other) => other.name === name) !== index) throw invalid(`two pools have the name ${name}`);
    if ((range === undefined) === (share === undefined)) throw invalid(`${name} needs either a range or a share`);
    if (range) take(name, range);
  }
  for (const { name, share } of specs) {
    if (share === undefined) continue;
    const size = sizeOf(cidr, share);
    const current = parseRange(before.find((pool) => pool.name === name)?.range ?? '');
    const isSame = current && current.last - current.first + 1n === size && !taken.some(overlaps(current));
    take(name, isSame ? current : gapFor(cidr, name, size, taken));
  }
  return specs.map((spec) =>
    settingsOf(
      spec,
      taken.find(({ name }) => name === spec.name),
    ),
  );
}

const overlaps = (range: Range) => (other: Range) => other.first <= range.last && other.last >= range.first;

function settingsOf({ name, range: _, share: __, ...spec }: PoolSpec, range: Range | undefined): PoolSettings {
  const { min_ttl, ttl, max_ttl } = spec;
  const lengths = [min_ttl, ttl, max_ttl].filter((seconds) => typeof seconds === 'number');
  if (lengths.some((seconds, index) => seconds < (lengths[index - 1] ?? 0))) {
    throw invalid(`${name} has inconsistent lease limits: min_ttl <= ttl <= max_ttl is required`);
  }
  const set: Record<string, unknown> = {};
  for (const key of SETTINGS)
    if (spec[key] !== undefined && spec[key] !== null && spec[key] !== '') set[key] = spec[key];
  return { name, range: range ? formatRange(range) : '', ...set };
}

const SETTINGS = [
  'purpose',
  'strategy',
  'ttl',
  'min_ttl',
  'max_ttl',
  'cooldown_seconds',
  'max_addresses',
] as const satisfies readonly (keyof PoolSettings)[];

/** @param share percent of the host addresses */
function sizeOf(cidr: Cidr, share: number): bigint {
  const hosts = lastHost(cidr) - firstHost(cidr) + 1n;
  const size = (hosts * BigInt(Math.round(share * 100))) / WHOLE;
  return size > 0n ? size : 1n;
}

function gapFor(cidr: Cidr, name: string, size: bigint, taken: readonly Range[]): Range {
  let first = firstHost(cidr);
  const end = lastHost(cidr);
  for (const other of [...taken].sort((a, b) => (a.first < b.first ? -1 : 1))) {
    if (other.first - first >= size) break;
    if (other.last >= first) first = other.last + 1n;
  }
  if (first + size - 1n <= end) return { family: cidr.family, first, last: first + size - 1n };
  throw invalid(`${name} needs ${size} consecutive addresses that no other pool uses: choose a smaller share`);
}

function refuseOutside(cidr: Cidr, name: string, range: Range | undefined): void {
  if (range?.family === cidr.family && range.first >= cidr.base && range.last <= lastAddress(cidr)) return;
  throw invalid(`${name}${range ? ` (${formatRange(range)})` : ''} is not inside ${formatCidr(cidr)}`);
}

function invalid(text: string): PoolError {
  return new PoolError('invalid_request', `pools is invalid: ${text}`, { field: 'pools' });
}
