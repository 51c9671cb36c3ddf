import type { Freeze, ProviderLimits } from '../../../api/schemas/execution.ts';
import type { EXECUTION_OPERATIONS } from '../../../api/operations/execution.ts';
import type {
  ActiveFreeze,
  ProviderLimitUse,
  Interventions,
} from '../../../features/clouds/service/execution/interventions.ts';
import type { Reviews } from '../../../features/clouds/service/proposals/reviews.ts';
import { scopeOf } from '../access.ts';
import type { Handlers } from '../endpoints.ts';
import { respondAll } from '../pagination.ts';
import { viewProposed } from '../views/proposal-view.ts';
import { respondJson } from '../respond.ts';

interface Services {
  readonly interventions: Interventions;
  readonly reviews: Reviews;
}

/** The handlers of freezes, limits, and retries. */
export function executionHandlers({ interventions, reviews }: Services): Handlers<typeof EXECUTION_OPERATIONS> {
  return {
    'GET /api/v1/freezes': async (ctx) => {
      await respondAll(ctx, (await interventions.freezes(scopeOf(ctx))).map(viewFreeze));
    },

    'POST /api/v1/freezes': async (ctx, { body = {} }) => {
      respondJson(ctx, 200, (await interventions.freeze(scopeOf(ctx), body)).map(viewFreeze));
    },

    'POST /api/v1/freezes/lift': async (ctx, { body }) => {
      respondJson(ctx, 200, (await interventions.unfreeze(scopeOf(ctx), body.provider)).map(viewFreeze));
    },

    'GET /api/v1/providers/{provider}/limits': async (ctx, { params }) => {
      respondJson(ctx, 200, viewLimits(await interventions.limits(scopeOf(ctx), params.provider)));
    },

    'POST /api/v1/providers/{provider}/limits': async (ctx, { params, query, body }) => {
      respondJson(ctx, 200, viewLimits(await interventions.setLimits(scopeOf(ctx), params.provider, body, query)));
    },

    'POST /api/v1/proposals/{proposal}/retry': async (ctx, { params, body: { dry_run = true } = {} }) => {
      const result = await interventions.retry(scopeOf(ctx), params.proposal, dry_run);
      respondJson(ctx, result.isNew && !dry_run ? 201 : 200, viewProposed(reviews, scopeOf(ctx), result, dry_run));
    },
  };
}

function viewFreeze({ provider, reason, actor, at, running }: ActiveFreeze): Freeze {
  return {
    provider: provider ?? null,
    reason: reason ?? null,
    by: actor,
    at: new Date(at).toISOString(),
    running: [...running],
  };
}

function viewLimits(limits: ProviderLimitUse): ProviderLimits {
  return { ...limits, quiet_hours: limits.quiet_hours ?? null };
}
