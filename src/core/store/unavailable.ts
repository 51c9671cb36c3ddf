import { PoolError } from '../../base/errors.ts';

/** The error for a shared store that cannot serve a request now, for example because it is unreachable. */
export function storeUnavailable(reason: string, cause?: unknown): PoolError {
  return new PoolError('store_unavailable', `The cluster is not available now: ${reason}`, { retry_after: 1 }, cause);
}

/** The error for a shared store that has lost changes that it had already delivered, as after a restore from a backup. */
export function restoredError(): PoolError {
  return storeUnavailable(
    'the store reverted to an older copy of its data, as after a restore or a failover: restart this node',
  );
}
