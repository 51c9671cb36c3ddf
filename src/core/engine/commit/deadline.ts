import { PoolError } from '../../../base/errors.ts';
import { within } from '../../../base/timing/retry.ts';

/** The message for a timeout. The outcome is unknown because the commit that is under way may still take effect. */
const UNKNOWN = 'The store did not respond in time, so the outcome is unknown: repeat the request';

/**
 * Limits how long a request waits for its work.
 *
 * @param ms the limit in milliseconds, or undefined for no limit
 * @param work must begin nothing new once `isLate` returns true, because the caller already has an error
 * @throws PoolError `store_unavailable`
 */
export function withTimeout<T>(ms: number | undefined, work: (isLate: () => boolean) => Promise<T>): Promise<T> {
  return ms === undefined ? work(() => false) : within(ms, work, refuseLate);
}

function refuseLate(): never {
  throw new PoolError('store_unavailable', UNKNOWN, { retry_after: 1 });
}

export function serviceUnavailable(reason: string): PoolError {
  return new PoolError('store_unavailable', `Changes cannot be stored right now: ${reason}`, { retry_after: 1 });
}
