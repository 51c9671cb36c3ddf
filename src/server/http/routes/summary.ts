import { MAX_CELLS } from '../../../api/schemas/map.ts';
import { MAX_RESERVATIONS, type NetworkSummary } from '../../../api/schemas/network-summary.ts';
import type { SUMMARY_OPERATIONS } from '../../../api/operations/summary.ts';
import type { SummaryForecast } from '../../../api/schemas/summary.ts';
import { labelKeysOf } from '../../../features/ipam/networks/network-map.ts';
import { scopeOf } from '../access.ts';
import type { Handlers } from '../endpoints.ts';
import { viewMap } from '../views/map-view.ts';
import { realizationFor } from '../realization.ts';
import { respondJson } from '../respond.ts';
import { viewStats } from '../views/stats-view.ts';
import { Views } from '../views/view.ts';
import { creatorFor } from './networks.ts';
import { networkNameOf, summarizeSite, type SummarySources } from '../site-summary.ts';

/** The handlers of the summaries. */
export function summaryHandlers(sources: SummarySources): Handlers<typeof SUMMARY_OPERATIONS> {
  const services = sources.useCases;
  const { forecasts, reservations, search } = services;
  const view = new Views();

  return {
    'GET /api/v1/networks/{network}/summary': async (ctx, { params, query: { vrf, cells = MAX_CELLS, ...rest } }) => {
      const scope = scopeOf(ctx);
      const block = await services.containers.resolve(scope, params.network, vrf);
      const realization = realizationFor(services.realizations, scope, block);
      const network = Object.assign(view.block(block), creatorFor(scope, block), realization);
      if (block.kind === 'container') {
        respondJson(ctx, 200, { network } satisfies NetworkSummary);
        return;
      }

      const [stats, map, reserved] = await Promise.all([
        services.networks.stats(scope, block.id),
        search.map(scope, block.id, { cells, ...rest }),
        reservations.list(scope, block.id),
      ]);
      const addresses = {
        stats: viewStats(stats),
        map: viewMap(map),
        label_keys: labelKeysOf(map.network),
        reservations: reserved.slice(0, MAX_RESERVATIONS).map(view.reservation),
        reservation_count: reserved.length,
      };
      respondJson(ctx, 200, { network, addresses } satisfies NetworkSummary);
    },

    'GET /api/v1/summary': async (ctx, { query }) => {
      respondJson(ctx, 200, await summarizeSite(sources, scopeOf(ctx), query));
    },

    'GET /api/v1/summary/forecast': async (ctx, { query }) => {
      const { networks: first, days } = await forecasts.growth(scopeOf(ctx), query);
      const networks = first.map(({ network, fullAt, growth }) => ({
        ...networkNameOf(network),
        cidr: network.cidrText,
        full_on: formatDay(fullAt),
        growth_per_day: Math.round(growth * 100) / 100,
      }));
      const past = days.map(({ at, added }) => ({ day: formatDay(at), added }));
      respondJson(ctx, 200, { networks, days: past } satisfies SummaryForecast);
    },
  };
}

const formatDay = (at: number) => new Date(at).toISOString().slice(0, 10);
