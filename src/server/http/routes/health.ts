import type { Context } from 'koa';
import type { SERVICE_OPERATIONS } from '../../../api/operations/service.ts';
import type { Handlers } from '../endpoints.ts';
import type { HealthReport, Liveness, Readiness } from '../../../api/schema.ts';
import type { Health } from '../../../core/engine/health.ts';
import { isLimited } from '../../../core/engine/scope/scope.ts';
import type { Identify } from '../access.ts';
import { respondJson } from '../respond.ts';

/** Paths that are served in every phase, including loading and draining. */
export const HEALTH_PATHS: ReadonlySet<string> = new Set([
  '/livez',
  '/readyz',
  '/healthz',
  '/api/v1/health',
  '/api/v1/openapi.json',
  '/api/v1/openapi-hook.json',
]);

type HealthEndpoints = Pick<typeof SERVICE_OPERATIONS, '/livez' | '/readyz' | '/healthz' | '/api/v1/health'>;

/** The handlers for probes and load balancers, which read only the status code. The bodies are for people. */
export function healthHandlers(health: Health, version: string, identify: Identify): Handlers<HealthEndpoints> {
  /** Whether the caller is unlimited. Only such a caller may see the addresses of replaced services. */
  const seesEverything = async (ctx: Context) => {
    try {
      return !isLimited(await identify(ctx.req, ctx.state.requestId as string, 'GET /api/v1/health'));
    } catch {
      return false; // the rest of the report needs no token
    }
  };
  const respondReadiness = (ctx: Context) => {
    if (!health.ready) ctx.set('Retry-After', '1');
    const { checks, progress } = health;
    const { lost_quorum } = health.summary;
    const status = health.ready ? 'ready' : 'not ready';
    const loading = progress && { read_bytes: progress.done, total_bytes: progress.total };
    respondJson(ctx, health.ready ? 200 : 503, {
      status,
      checks,
      ...(lost_quorum && { lost_quorum }),
      ...(loading && { loading }),
    } satisfies Readiness);
  };
  return {
    'GET /livez': (ctx) => {
      respondJson(ctx, 200, { status: 'alive' } satisfies Liveness);
    },

    'GET /readyz': respondReadiness,

    'GET /healthz': respondReadiness,

    'GET /api/v1/health': async (ctx) => {
      const replaced = [...health.replacedServices];
      const hasDetails = replaced.length > 0 && (await seesEverything(ctx));
      const { status, ...cause } = health.summary;
      if (status === 'draining') ctx.set('Retry-After', '1');
      // Some deployments use this route as a liveness probe. It stays 200 until the shutdown begins, because a restart would not help.
      respondJson(ctx, status === 'draining' ? 503 : 200, {
        status,
        ...cause,
        service: 'ipam',
        cluster_mode: health.isCluster,
        version,
        uptime_seconds: health.uptime,
        ...(hasDetails && { replaced_services: replaced }),
      } satisfies HealthReport);
    },
  };
}
