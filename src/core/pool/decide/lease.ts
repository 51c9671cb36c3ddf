import type { Allocation } from '../allocation/allocation.ts';
import type { Attributes, Origin, PoolEvent } from '../events/events.ts';
import type { Network } from '../network/network.ts';
import { decideUpdate } from './update.ts';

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
