import type { METRICS_OPERATIONS } from '../../../api/operations/service.ts';
import { PoolError } from '../../../base/errors.ts';
import { scopeOf } from '../access.ts';
import type { Handlers } from '../endpoints.ts';
import type { Metrics } from '../metrics/metrics.ts';

/** https://prometheus.io/docs/instrumenting/exposition_formats/ */
const TEXT = 'text/plain; version=0.0.4; charset=utf-8';

export function metricsHandlers(metrics: Metrics | undefined): Handlers<typeof METRICS_OPERATIONS> {
  return {
    'GET /metrics': async (ctx) => {
      if (!metrics) {
        throw new PoolError('route_not_found', 'Metrics are disabled: start the server without --metrics-port off');
      }
      const text = await metrics.text(scopeOf(ctx));
      ctx.type = TEXT;
      ctx.body = text;
    },
  };
}
