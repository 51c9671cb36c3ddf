import type { USAGE_OPERATIONS } from '../../../api/operations/usage.ts';
import type { StepOfUse } from '../../../api/schemas/usage.ts';
import { roundedCounts } from '../../../base/net/count.ts';
import type { GroupOfUse, UseOfStep, Usage } from '../../../features/ipam/reports/usage.ts';
import { scopeOf } from '../access.ts';
import { viewForecast } from '../views/forecast-view.ts';
import type { Handlers } from '../endpoints.ts';
import { pageRequestOf, respondList, toSlices } from '../pagination.ts';
import { respondJson } from '../respond.ts';

interface Services {
  readonly usage: Usage;
}

/** The handlers of address usage over time, and of forecasts. */
export function usageHandlers({ usage }: Services): Handlers<typeof USAGE_OPERATIONS> {
  return {
    'GET /api/v1/networks/{network}/usage': async (ctx, { params, query: { vrf, include, ...period } }) => {
      const scope = scopeOf(ctx);
      const { network, capacity, step, steps } = await usage.ofNetwork(scope, params.network, period, vrf);
      const more = include && { forecast: viewForecast(await usage.forecast(scope, network.id)) };
      respondJson(ctx, 200, {
        network_id: network.id,
        cidr: network.cidrText,
        step,
        steps: steps.map(viewOf),
        ...roundedCounts({ capacity }),
        ...more,
      });
    },

    'GET /api/v1/networks/{network}/forecast': async (ctx, { params, query }) => {
      respondJson(ctx, 200, viewForecast(await usage.forecast(scopeOf(ctx), params.network, query.vrf)));
    },

    'GET /api/v1/usage': async (ctx, { query: { by = 'network', ...period } }) => {
      const groups = await usage.by(scopeOf(ctx), by, period);
      await respondList(ctx, pageRequestOf(ctx, undefined), toSlices(groups), viewGroup);
    },
  };
}

function viewGroup({ name, steps, created, capacity, ...group }: GroupOfUse): object {
  return {
    name: name ?? null,
    ...group,
    ...roundedCounts({ capacity }),
    steps: steps.map((step) => ({ ...viewOf(step), created: created.get(step.at) ?? 0 })),
  };
}

function viewOf({ at, ...counts }: UseOfStep): StepOfUse {
  return { time: new Date(at).toISOString(), ...counts };
}
