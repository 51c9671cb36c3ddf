import type { ServerResponse } from 'node:http';
import { hasSameRights, type Scope } from '../service/core/scope.ts';

/** How often the caller of an open response is checked again; milliseconds. */
const RECHECK_MS = 1000;

/**
 * Disconnects a caller that may no longer receive a long response: its token is revoked, expired, or replaced by one that may do
 * less, its session has ended, or it has no token and the first one was created. The router does this for all streams.
 *
 * @param scope for which the response was begun
 * @param identifyNow as http/access.ts; throws, or rejects, if the caller may not call this any more
 */
export function endWhenRefused(
  response: ServerResponse,
  scope: Scope,
  identifyNow: () => Scope | Promise<Scope>,
): void {
  if (response.closed) return;
  const recheck = async () => {
    try {
      if (!hasSameRights(await identifyNow(), scope)) response.destroy();
    } catch {
      response.destroy();
    }
  };
  const timer = setInterval(() => void recheck(), RECHECK_MS).unref();
  response.once('close', () => clearInterval(timer));
}
