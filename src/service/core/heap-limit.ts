import { PoolError } from '../../errors.ts';
import type { AddressSpace } from '../../pool/address-space.ts';
import type { PoolEvent } from '../../pool/events.ts';

// A server that has run out of heap would do so again after a restart, so it stops growing well before.

/** Above it, nothing of {@link GROWTH} is added. */
const MAX_SHARE = 0.5;
/** Above it, no unused network comes into use. The rest of the heap is for requests, exports, and backups. */
const MAX_SHARE_IN_USE = 0.65;
/** The types of the events that take much of the heap. */
const GROWTH: ReadonlySet<string> = new Set(['network_added', 'container_added', 'resources_observed']);

/**
 * Refuses new networks and the resources of providers.
 *
 * @param heapShare how much of the heap's limit is in use, 0 to 1
 * @throws PoolError `storage_full`
 */
export function refuseGrowth(events: readonly { readonly type: string }[], heapShare: () => number): void {
  if (events.some(({ type }) => GROWTH.has(type))) refuseAbove(MAX_SHARE, heapShare(), 'Nothing more can be added');
}

/**
 * Refuses the first allocation of a network, which creates its tables. Later ones are mostly stored outside the heap.
 *
 * @throws PoolError `storage_full`
 */
export function refuseFirstUse(pool: AddressSpace, events: readonly PoolEvent[], heapShare: () => number): void {
  if (events.some((event) => event.type === 'ip_allocated' && pool.find(event.network)?.hasBeenUsed === false))
    refuseAbove(MAX_SHARE_IN_USE, heapShare(), 'An unused network cannot get its first allocation');
}

function refuseAbove(maximum: number, share: number, refusal: string): void {
  if (share < maximum) return;
  const cause = `the server's heap is ${Math.floor(share * 100)}% full, and the rest is kept for hooks and backups`;
  const remedy = 'Restart it with a larger --max-old-space-size in NODE_OPTIONS';
  throw new PoolError('storage_full', `${refusal}: ${cause}. ${remedy}`);
}
