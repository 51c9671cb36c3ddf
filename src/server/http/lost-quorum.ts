import type { Middleware } from 'koa';
import { describeLostQuorum, type LostQuorum, withoutNodeNames } from '../../base/lost-quorum.ts';
import { PoolError } from '../../base/errors.ts';
import type { Health } from '../../core/engine/health.ts';
import { type Scope, seesHosts } from '../../core/engine/scope/scope.ts';

export function lostQuorumError(lost_quorum: LostQuorum): PoolError {
  return new PoolError('store_unavailable', describeLostQuorum(lost_quorum), { retry_after: 1, lost_quorum });
}

/** Returns what a caller may learn of a lost quorum. @param scope undefined if its token has not been verified */
export function lostQuorumFor(scope: Scope | undefined, lost: LostQuorum): LostQuorum {
  return scope && seesHosts(scope) ? lost : withoutNodeNames(lost);
}

/**
 * Replaces the store's timeouts with their cause. A request that arrived before the quorum was lost keeps its error, which may say that
 * its outcome is unknown.
 */
export function reportLostQuorum(health: Health): Middleware {
  return (ctx, next) => {
    if (!health.lostQuorum) return next();
    return next().catch((error: unknown) => {
      const lost = health.lostQuorum;
      if (!lost || !(error instanceof PoolError) || error.code !== 'store_unavailable') throw error;
      throw lostQuorumError(lostQuorumFor(ctx.state.scope as Scope | undefined, lost));
    });
  };
}
