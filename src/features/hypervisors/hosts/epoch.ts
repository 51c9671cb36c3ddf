import { MAX_EPOCH } from '../../../api/values/limits.ts';
import { PoolError } from '../../../base/errors.ts';

// The epoch of a VM rises with each start and move. An agent sends the epoch that it has seen last, so the service can recognize a
// request that was delayed past a later start or move.

/**
 * Returns the epoch for a start or a move. Using the clock makes it higher than epochs that are no longer stored, because all of the
 * VM's addresses were released or a backup was restored. A wrong clock cannot make the epoch decrease.
 *
 * @param now milliseconds since 1970
 */
export function nextEpoch(stored: number, sent: number | undefined, now: number): number {
  return Math.min(Math.max(stored + 1, (sent ?? 0) + 1, now), MAX_EPOCH);
}

/** @param host the host on which the VM is placed now, if that is another host */
export function staleRequestError(vm_id: string, sent: number, epoch: number, host?: string): PoolError {
  const text = `Nothing was changed: the request is for epoch ${sent} of ${vm_id}, which is now in epoch ${epoch}. Get the VM again, and repeat the request if it still applies`;
  return new PoolError('stale_request', text, { vm_id, epoch, ...(host !== undefined && { host }) });
}
