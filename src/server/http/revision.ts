import type { Context, Middleware } from 'koa';
import { PoolError } from '../../base/errors.ts';
import { type CatchUp, isLimited, type Scope } from '../../core/engine/scope/scope.ts';

/** The progress of this node's replica. */
export interface Revisions {
  readonly revision: number;
  /** Whether the replica is known to be unable to catch up. */
  readonly isCutOff: boolean;
  /** Resolves when the replica has everything that was committed before the call. @throws PoolError `store_unavailable` */
  barrier(): Promise<void>;
  /** Whether the store is reachable. */
  health(): { readonly writable: boolean };
  /** Resolves when the replica has caught up to a revision. @throws PoolError `store_unavailable` */
  reached(revision: number): Promise<void>;
}

export const REVISION_HEADER = 'X-Ippool-Revision';
const STALE = '110 - "Response is Stale"';

/**
 * Adds the replica's revision to responses. A client that sends it back gets a response that is at least as new, from any node; see {@link
 * awaitRevision}. Limited callers do not get the revision, because it reveals how many changes other callers make.
 */
export function revisionHeader(revisions: Revisions): Middleware {
  return async (ctx, next) => {
    try {
      await next();
    } finally {
      // The revision is read last, because the response may reflect events that arrived during the request.
      const scope = ctx.state.scope as Scope | undefined;
      if (scope && !isLimited(scope)) ctx.set(REVISION_HEADER, String(revisions.revision));
      if (scope?.catchUp?.isStale || (ctx.method === 'GET' && !revisions.health().writable)) {
        ctx.append('Warning', STALE);
      }
    }
  };
}

/** Waits until the replica has every acknowledged write. @throws PoolError `store_unavailable` */
export async function catchUp(revisions: Revisions): Promise<CatchUp> {
  const barrier = revisions.barrier();
  await barrier;
  return { barrier, isStale: false };
}

/** Waits until the replica has every acknowledged write, or has failed to get them. During a known outage, it does not wait. */
export async function tryToCatchUp(revisions: Revisions): Promise<CatchUp> {
  const barrier = revisions.barrier();
  const hasFailed = barrier.then(
    () => false,
    () => true,
  );
  return { barrier, isStale: revisions.isCutOff || (await hasFailed) };
}

/** Waits until the replica is as new as the caller demands. @throws PoolError `invalid_request`, `store_unavailable` */
export async function awaitRevision(ctx: Context, scope: Scope, revisions: Revisions): Promise<void> {
  const minimum = isLimited(scope) ? undefined : minimumOf(ctx);
  if (minimum !== undefined) await revisions.reached(minimum);
}

function minimumOf(ctx: Context): number | undefined {
  const text = ctx.get(REVISION_HEADER);
  if (text === '') return undefined;
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw new PoolError('invalid_request', `${REVISION_HEADER} is invalid: use the value from an earlier response`, {
    field: REVISION_HEADER,
  });
}
