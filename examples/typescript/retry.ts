import { setTimeout as sleep } from 'node:timers/promises';
import { ApiError, Unreachable } from 'ippool/client';

const RETRY_MS = 60_000;
const TEMPORARY = ['loading', 'overloaded', 'rate_limited', 'conflict', 'store_unavailable', 'agents_pending'];

/** Repeats several calls together while ippool restarts. The client's option `retryFor` would repeat only the one that has failed. */
export async function retry<T>(attempt: (isLast: boolean) => Promise<T>): Promise<T> {
  const deadline = performance.now() + RETRY_MS;
  for (let pause = 50; performance.now() < deadline; pause = Math.min(pause * 2, 2000)) {
    try {
      return await attempt(false);
    } catch (error) {
      if (!isTemporary(error)) throw error;
    }
    await sleep(pause);
  }
  return attempt(true);
}

export function isTemporary(error: unknown): boolean {
  if (!(error instanceof ApiError)) return error instanceof Unreachable;
  // The code is unknown if a proxy responds in place of ippool.
  return error.code === 'unknown' ? [502, 503, 504].includes(error.status) : TEMPORARY.includes(error.code);
}
