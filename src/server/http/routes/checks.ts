import type { CHECK_OPERATIONS } from '../../../api/operations/checks.ts';
import type { Finding } from '../../../api/schemas/check.ts';
import type { CheckFinding, Checks } from '../../../features/ipam/reports/checks.ts';
import type { Recommendations } from '../../../features/ipam/reports/recommendations.ts';
import type { Verification } from '../../../features/ipam/reports/verification.ts';
import { scopeOf } from '../access.ts';
import type { Handlers } from '../endpoints.ts';
import { pageRequestOf, respondList, toSlices } from '../pagination.ts';
import { respondEmpty, respondJson, respondLarge } from '../respond.ts';

interface Services {
  readonly checks: Checks;
  readonly recommendations: Recommendations;
  readonly verification: Verification;
}

/** The handlers of health checks, recommendations, and verification. */
export function checkHandlers({ checks, recommendations, verification }: Services): Handlers<typeof CHECK_OPERATIONS> {
  return {
    'GET /api/v1/check': async (ctx, { query }) => {
      const { findings, ...counts } = await checks.run(scopeOf(ctx), query);
      await respondLarge(ctx, 200, {
        findings: findings.map(viewFinding),
        ...counts,
      });
    },

    'GET /api/v1/recommendations': async (ctx) => {
      const found = toSlices(recommendations.list(scopeOf(ctx)));
      await respondList(
        ctx,
        pageRequestOf(ctx, undefined),
        found,
        ({ facts: _, block: __, subject: ___, ...shown }) => shown,
      );
    },

    'POST /api/v1/recommendations/{recommendation}/dismiss': async (ctx, { params, body }) => {
      await recommendations.dismiss(scopeOf(ctx), params.recommendation, body.reason);
      respondEmpty(ctx);
    },

    'GET /api/v1/verify': async (ctx) => {
      const verified = await verification.run(scopeOf(ctx));
      const { conflicts, replicas = null, bySeverity: _, ...counts } = verified;
      const all = conflicts.map(({ kind, severity, problem, remedy, object = null }) => ({
        kind,
        severity,
        problem: remedy === undefined ? problem : `${problem}. ${remedy}`,
        object,
      }));
      respondJson(ctx, 200, { conflicts: all, ...counts, replicas });
    },
  };
}

export function viewFinding({ id, rule, severity, objects, problem, remedy, command }: CheckFinding): Finding {
  return { id, rule, severity, objects: [...objects], problem, remedy, command };
}
