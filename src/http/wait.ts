import type { ServerResponse } from 'node:http';
import type { Wait } from '../service/allocations/wait-queue.ts';
import { ENDLESS } from './limits/load.ts';

/** Emitted by a response that has to wait: its caller is checked again from then on. */
export const WAITS = 'waits';

/**
 * How long a request waits for an address: for some seconds, unless its client goes. Meanwhile, it is no load.
 *
 * @param seconds of the body; undefined, null, or 0: it does not wait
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
