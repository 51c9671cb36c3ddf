import { backoffMs, retry } from '../base/timing/retry.ts';
import { ApiError, Unreachable } from './errors.ts';

/** Makes a call, and may repeat it. @param signal the caller's, which ends the repetitions */
export type Retrier = <T>(call: () => Promise<T>, signal?: AbortSignal) => Promise<T>;

const FIRST_DELAY_MS = 50;
const MAX_DELAY_MS = 2000;
/** The longest delay of a timer, about 24 days. */
const MAX_RETRY_MS = 2 ** 31 - 1;

/** Refusals that end by themselves. A full pool and a full disk need somebody to act, so the caller learns of them at once. */
const PASSING: ReadonlySet<string> = new Set([
  'loading',
  'overloaded',
  'rate_limited',
  'conflict',
  'store_unavailable',
  'agents_pending',
]);
/** The responses of a proxy that cannot reach the service. */
const PROXY_STATUSES: ReadonlySet<number> = new Set([502, 503, 504]);

/**
 * Returns a retrier that repeats a call for this many milliseconds, and then throws the error of the last attempt.
 *
 * @throws RangeError
 */
export function retrierFor(ms: number): Retrier {
  if (!Number.isInteger(ms) || ms < 0 || ms > MAX_RETRY_MS) {
    throw new RangeError(`retryFor is ${ms}: use a whole number of milliseconds from 0 to ${MAX_RETRY_MS}`);
  }
  if (ms === 0) return (call) => call();
  return async (call, signal) => {
    const deadline = new AbortController();
    const end = () => deadline.abort();
    const timer = setTimeout(end, ms);
    signal?.addEventListener('abort', end);
    const delayAfter = (error: unknown, attempt: number) =>
      deadline.signal.aborted || signal?.aborted || !mayPass(error)
        ? undefined
        : backoffMs(attempt, FIRST_DELAY_MS, MAX_DELAY_MS);
    try {
      return await retry(call, delayAfter, deadline.signal);
    } finally {
      clearTimeout(timer);
      signal?.removeEventListener('abort', end);
    }
  };
}

function mayPass(error: unknown): boolean {
  if (!(error instanceof ApiError)) return error instanceof Unreachable;
  return error.code === 'unknown' ? PROXY_STATUSES.has(error.status) : PASSING.has(error.code);
}
