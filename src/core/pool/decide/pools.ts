import type { Span } from '../../../base/collections/span.ts';
import { PoolError } from '../../../base/errors.ts';
import { type Cidr, firstHost, formatCidr, lastAddress, lastHost } from '../../../base/net/cidr.ts';
import { formatRange, parseRange, type Range } from '../../../base/net/range.ts';
import type { PoolSettings } from '../network/pool-settings.ts';
import { placeShares } from './shares.ts';

/**
 * A requested pool, with either a range or a percentage share of the network. If one of its settings is undefined or null, the network's
 * setting applies.
 */
export type PoolSpec = {
  readonly name: string;
  readonly range?: Range | undefined;
  readonly share?: number | undefined;
} & {
  readonly [Name in Exclude<keyof PoolSettings, 'name' | 'range'>]?: PoolSettings[Name] | null | undefined;
};

/**
 * Returns the pools that a network will have after a request. A pool that is requested as a percentage is placed in the first gap between
 * other pools that is large enough, and keeps that place when the request is repeated.
 *
 * @param specs the requested pools, or undefined to keep the current pools
 * @param assignable returns the addresses that count towards a share
 * @throws PoolError `invalid_request`
 */
export function poolsFor(
  cidr: Cidr,
  specs: readonly PoolSpec[] | undefined,
  before: readonly PoolSettings[],
  assignable: () => readonly Span[],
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

  const shares = specs.flatMap(({ name, share: percent }) => {
    const current = parseRange(before.find((pool) => pool.name === name)?.range ?? '');
    return percent === undefined ? [] : [{ name, percent, current }];
  });
  if (shares.length > 0) {
    const hosts = { first: firstHost(cidr), last: lastHost(cidr) };
    const { placed, unplaced } = placeShares(shares, { hosts, assignable: assignable(), fixed: [...taken] });
    if (unplaced) {
      throw invalid(
        `${unplaced.name} needs ${unplaced.size} consecutive addresses that no other pool uses: choose a smaller share`,
      );
    }
    for (const [name, { first, last }] of placed) take(name, { family: cidr.family, first, last });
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
  for (const key of SETTINGS) {
    if (spec[key] !== undefined && spec[key] !== null && spec[key] !== '') set[key] = spec[key];
  }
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

function refuseOutside(cidr: Cidr, name: string, range: Range | undefined): void {
  if (range?.family === cidr.family && range.first >= cidr.base && range.last <= lastAddress(cidr)) return;
  throw invalid(`${name}${range ? ` (${formatRange(range)})` : ''} is not inside ${formatCidr(cidr)}`);
}

function invalid(text: string): PoolError {
  return new PoolError('invalid_request', `pools is invalid: ${text}`, { field: 'pools' });
}
