import type { FILTER_OPERATIONS } from '../../../api/operations/filter.ts';
import type { HostUseCases } from '../../../features/hypervisors/hosts/use-cases.ts';
import { scopeOf } from '../access.ts';
import type { Handlers } from '../endpoints.ts';
import { respondAll } from '../pagination.ts';
import { respondEmpty, respondJson } from '../respond.ts';

export function filterHandlers({ filterExemptions }: HostUseCases): Handlers<typeof FILTER_OPERATIONS> {
  return {
    'GET /api/v1/filter-exemptions': async (ctx) => {
      await respondAll(ctx, filterExemptions.list(scopeOf(ctx)));
    },

    'PUT /api/v1/filter-exemptions/{vm_id}': async (ctx, { params }) => {
      respondJson(ctx, 200, await filterExemptions.add(scopeOf(ctx), params.vm_id));
    },

    'DELETE /api/v1/filter-exemptions/{vm_id}': async (ctx, { params }) => {
      await filterExemptions.remove(scopeOf(ctx), params.vm_id);
      respondEmpty(ctx);
    },
  };
}
