import type { SUMMARY_OPERATIONS } from '../../api/operations/summary.ts';
import type { Summary, SummaryForecast } from '../../api/summary.ts';
import type { NetworkGroup } from '../../service/summaries.ts';
import { sizeOf } from '../../net/cidr.ts';
import type { Health } from '../../service/health.ts';
import type { UseCases } from '../../service/use-cases.ts';
import { scopeOf } from '../access.ts';
import type { Handlers } from '../endpoints.ts';
import { respondJson } from '../respond.ts';
import { viewStats } from '../stats-view.ts';

/** The handlers of the summary. */
export function summaryHandlers({ summaries, filling }: UseCases, health: Health): Handlers<typeof SUMMARY_OPERATIONS> {
  return {
    'GET /api/v1/summary': async (ctx, { query }) => {
      const { fullest, containers, groups, ...counts } = await summaries.of(scopeOf(ctx), query);
      respondJson(ctx, 200, {
        ...health.summary,
        cluster_mode: health.isCluster,
        ...counts,
        addresses: [...counts.addresses],
        levels: [...counts.levels],
        fullest: fullest.map((stats) => ({ ...nameOf(stats.network), stats: viewStats(stats) })),
        containers: containers.map(({ container, ...use }) => {
          return { ...nameOf(container), cidr: container.cidrText, total: Number(sizeOf(container.cidr)), ...use };
        }),
        groups: {
          vrf: viewGroups(groups.vrf),
          tenant: viewGroups(groups.tenant),
          account: viewGroups(groups.account),
          label: viewGroups(groups.label),
        },
      } satisfies Summary);
    },

    'GET /api/v1/summary/forecast': async (ctx, { query }) => {
      const { networks: first, days } = await filling.growth(scopeOf(ctx), query);
      const networks = first.map(({ network, fullAt, growth }) => ({
        ...nameOf(network),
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

function nameOf({ id, vrf, settings }: { id: string; vrf: string; settings: { readonly name?: string } }) {
  return { id, name: settings.name ?? '', vrf };
}

function viewGroups(groups: readonly NetworkGroup[]) {
  return groups.map(({ name = null, ...counts }) => ({ name, ...counts }));
}
