import type { ServerResponse } from 'node:http';
import { hasSameRights, type Scope } from '../../core/engine/scope/scope.ts';

/** How often the caller of an open response is checked again, in milliseconds. */
const RECHECK_MS = 1000;

/**
 * Disconnects a caller that may no longer receive a long-running response. That happens when its token is revoked, expires, or is replaced
 * by one with other rights, when its session ends, or when an anonymous caller is connected and the first token is created. The router does
 * this for all streams.
 *
 * @param scope the caller's scope when the response began
 * @param identifyNow identifies the caller again (see access.ts); throws or rejects if the caller may no longer call the operation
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
