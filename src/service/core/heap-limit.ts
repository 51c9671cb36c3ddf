import { PoolError } from '../../errors.ts';

/** The rest of the heap is for new allocations, exports, backups, and the young generation, which the limit includes. */
const MAX_SHARE = 0.5;
/** The types of the events that take much of the heap. */
const GROWTH: ReadonlySet<string> = new Set(['network_added', 'container_added', 'resources_observed']);

/**
 * Refuses new networks and the resources of providers before they exhaust the heap, because a server that has run out of it would
 * do so again after a restart.
 *
 * @param heapShare how much of the heap's limit is in use, 0 to 1
 * @throws PoolError `storage_full`
 */
export function refuseGrowth(events: readonly { readonly type: string }[], heapShare: () => number): void {
  if (!events.some(({ type }) => GROWTH.has(type))) return;
  const share = heapShare();
  if (share < MAX_SHARE) return;
  const cause = `Nothing more can be added: the server's heap is ${Math.floor(share * 100)}% full, and the rest is kept for allocations and backups`;
  const remedy = 'Restart it with a larger --max-old-space-size in NODE_OPTIONS';
  throw new PoolError('storage_full', `${cause}. ${remedy}`);
}
