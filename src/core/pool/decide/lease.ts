import { invalid } from '../../../base/errors.ts';
import type { LocatedAllocation } from '../allocation/located-allocation.ts';
import type { Allocation } from '../allocation/allocation.ts';
import type { Attributes, Origin, PoolEvent } from '../events/events.ts';
import type { Network } from '../network/network.ts';
import { type AttributesSpec, decideUpdate } from './update.ts';

type Lease = Pick<Attributes, 'expires_at' | 'ttl'>;

/**
 * The lease that an address gets, within the limits of its pool.
 *
 * @param requested the requested lease. If it is empty, a new allocation gets the pool's default, and an existing one stays unchanged.
 * @param now milliseconds since 1970
 */
export function leaseWithin(network: Network, offset: bigint, requested: Lease, now: number, isNew = true): Lease {
  const limits = network.pools?.at(offset)?.settings;
  if (!limits) return requested;
  const { min_ttl = 0, max_ttl = Infinity, ttl: usual = limits.max_ttl } = limits;
  const { expires_at } = requested;
  if (expires_at === undefined) return isNew && usual !== undefined ? lasting(usual, now) : requested;
  const seconds = (expires_at - now) / 1000;
  if (seconds < min_ttl) return lasting(min_ttl, now);
  return seconds > max_ttl ? lasting(max_ttl, now) : requested;
}

function lasting(ttl: number, now: number): Lease {
  return { expires_at: now + ttl * 1000, ttl };
}

/** Renews a lease, starting now. @param ttl the duration in seconds; defaults to the lease's current duration */
export function decideRenew(
  network: Network,
  allocation: Allocation,
  ttl = allocation.attributes.ttl,
  origin: Origin,
): PoolEvent[] {
  if (ttl === undefined) return [];
  const lease = leaseWithin(network, allocation.offset, lasting(ttl, origin.at), origin.at);
  return decideUpdate(network, allocation, lease, origin);
}

/**
 * Completes a change that gives an allocation another end: `expires_at`, or `ttl` seconds from now. With null for either, the allocation
 * becomes permanent. Its present end changes nothing, so that a response can be sent back.
 *
 * @param now milliseconds since 1970
 * @throws PoolError `invalid_request` if the end is not in the future, or the pool does not permit it
 */
export function withLeaseChange(
  { network, allocation }: LocatedAllocation,
  spec: AttributesSpec,
  now: number,
): AttributesSpec {
  const { expires_at, ttl, ...others } = spec;
  const current = allocation.attributes.expires_at ?? null;
  const isEndUnchanged = expires_at === undefined || expires_at === current;
  if (isEndUnchanged && ttl === undefined) return others;
  if (!isEndUnchanged && typeof expires_at === 'number' && ttl !== undefined) {
    throw invalid('ttl', 'it cannot be combined with another expires_at: set only one');
  }

  const field = typeof ttl === 'number' || isEndUnchanged ? 'ttl' : 'expires_at';
  const end = field === 'ttl' ? now + (ttl ?? Infinity) * 1000 : (expires_at ?? Infinity);
  const seconds = (end - now) / 1000;
  if (seconds <= 0) throw invalid(field, 'it must be in the future, or null for an allocation that never expires');
  if (end === Infinity && current === null) return others;

  const { name = '', min_ttl = 0, max_ttl = Infinity } = network.pools?.at(allocation.offset)?.settings ?? {};
  if (seconds < min_ttl || seconds > max_ttl) {
    const limit = seconds < min_ttl ? `at least ${min_ttl} seconds (min_ttl)` : `at most ${max_ttl} seconds (max_ttl)`;
    throw invalid(field, `a lease in the pool ${name} must last ${limit}: choose another end, or change the pool`);
  }
  return end === Infinity
    ? { ...others, expires_at: null, ttl: null }
    : { ...others, expires_at: end, ttl: Math.ceil(seconds) };
}
