import type { Context, Middleware } from 'koa';
import { PoolError } from '../errors.ts';
import { isLimited, type Scope } from '../service/core/scope.ts';

/** The progress of this node's replica. */
export interface Revisions {
  readonly revision: number;
  /** Whether the store is reachable. */
  health(): { readonly writable: boolean };
  /** Resolves when the replica has caught up to a revision. @throws PoolError `store_unavailable` */
  reached(revision: number): Promise<void>;
}

export const REVISION_HEADER = 'X-Ippool-Revision';
const STALE = '110 - "Response is Stale"';

/**
 * Adds the revision of the replica to responses. A client that sends it back gets a response that is at least as new, from any node;
 * see {@link awaitRevision}. Only callers that see everything get it: it tells how much everybody changes.
 */
export function revisionHeader(revisions: Revisions): Middleware {
  return async (ctx, next) => {
    try {
      await next();
    } finally {
      const scope = ctx.state.scope as Scope | undefined;
      const { Warning: stale, ...headers } = revisionHeaders(revisions, ctx.method, scope);
      ctx.set(headers);
      if (stale !== undefined) ctx.append('Warning', stale);
    }
  };
}

/** Waits until the replica is as new as the caller demands. @throws PoolError `invalid_request`, `store_unavailable` */
export async function awaitRevision(ctx: Context, scope: Scope, revisions: Revisions): Promise<void> {
  const minimum = isLimited(scope) ? undefined : minimumOf(ctx);
  if (minimum !== undefined) await revisions.reached(minimum);
}

/**
 * Call it after the response has been determined, which may reflect events that were delivered during the request.
 *
 * @param scope undefined: the caller is unknown
 */
export function revisionHeaders(
  revisions: Revisions,
  method: string | undefined,
  scope: Scope | undefined,
): Record<string, string> {
  const headers: Record<string, string> = {};
  if (scope && !isLimited(scope)) headers[REVISION_HEADER] = String(revisions.revision);
  if (method === 'GET' && !revisions.health().writable) headers.Warning = STALE;
  return headers;
}

function minimumOf(ctx: Context): number | undefined {
  const text = ctx.get(REVISION_HEADER);
  if (text === '') return undefined;
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw new PoolError('invalid_request', `${REVISION_HEADER} is invalid: use the value from an earlier response`, {
    field: REVISION_HEADER,
  });
}
