import { PoolError } from '../../../base/errors.ts';
import type { AddressSpace } from '../../pool/address-space.ts';
import type { PoolEvent } from '../../pool/events/events.ts';

// A server that has run out of heap would run out again after a restart, so it refuses new data well before the heap is full.

/** Above this share of the heap's limit, the events in {@link GROWTH} are refused. */
const MAX_SHARE = 0.5;
/** Above this share, an unused network cannot get its first allocation. The rest of the heap is for requests, exports, and backups. */
const MAX_SHARE_IN_USE = 0.65;
/** The types of the events that take much of the heap. */
const GROWTH: ReadonlySet<string> = new Set(['network_added', 'container_added', 'resources_observed']);

/**
 * Refuses new networks, containers, and resources of providers while the heap is too full.
 *
 * @param heapShare how much of the heap's limit is in use, 0 to 1
 * @throws PoolError `storage_full`
 */
export function refuseGrowth(events: readonly { readonly type: string }[], heapShare: () => number): void {
  if (events.some(({ type }) => GROWTH.has(type))) refuseAbove(MAX_SHARE, heapShare(), 'Nothing more can be added');
}

/**
 * While the heap is too full, refuses a network's first allocation, which creates its tables. Later allocations use little heap.
 *
 * @throws PoolError `storage_full`
 */
export function refuseFirstUse(pool: AddressSpace, events: readonly PoolEvent[], heapShare: () => number): void {
  if (events.some((event) => event.type === 'ip_allocated' && pool.find(event.network)?.hasBeenUsed === false)) {
    refuseAbove(MAX_SHARE_IN_USE, heapShare(), 'An unused network cannot get its first allocation');
  }
}

function refuseAbove(maximum: number, share: number, refusal: string): void {
  if (share < maximum) return;
  const cause = `the server's heap is ${Math.floor(share * 100)}% full, and the rest is kept for hooks and backups`;
  const remedy = 'Restart it with a larger --max-old-space-size in NODE_OPTIONS';
  throw new PoolError('storage_full', `${refusal}: ${cause}. ${remedy}`);
}
