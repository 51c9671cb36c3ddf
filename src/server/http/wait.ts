import type { ServerResponse } from 'node:http';
import type { Wait } from '../../core/allocations/wait-queue.ts';
import { ENDLESS } from './limits/load.ts';

/** The event that a response emits when its request starts to wait for an address. From then on, the caller is rechecked periodically. */
export const WAITS = 'waits';

/**
 * Creates the `Wait` with which a request waits for a free address, until the timeout or until the client disconnects. A waiting request
 * does not count toward the load limits.
 *
 * @param seconds the `wait` field of the body; if it is undefined, null, or 0, the request does not wait
 */
export function waitOf(response: ServerResponse, seconds: number | null | undefined): Wait | undefined {
  if (!seconds) return undefined;
  const over = new AbortController();
  const timeout = setTimeout(() => over.abort(), seconds * 1000);
  response.once('close', () => {
    clearTimeout(timeout);
    over.abort();
  });
  const begins = () => {
    response.emit(ENDLESS);
    response.emit(WAITS);
  };
  return { signal: over.signal, isGone: () => response.closed, begins };
}
