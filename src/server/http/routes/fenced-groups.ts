import type { FENCED_GROUP_OPERATIONS } from '../../../api/operations/fenced-groups.ts';
import type { HostUseCases } from '../../../features/hypervisors/hosts/use-cases.ts';
import { scopeOf } from '../access.ts';
import type { Handlers } from '../endpoints.ts';
import { respondAll } from '../pagination.ts';
import { respondEmpty, respondJson } from '../respond.ts';

export function fencedGroupHandlers({ fencedGroups }: HostUseCases): Handlers<typeof FENCED_GROUP_OPERATIONS> {
  return {
    'GET /api/v1/fenced-groups': async (ctx) => {
      await respondAll(ctx, fencedGroups.list(scopeOf(ctx)));
    },

    'GET /api/v1/fenced-groups/{group}': async (ctx, { params }) => {
      respondJson(ctx, 200, await fencedGroups.get(scopeOf(ctx), params.group));
    },

    'PUT /api/v1/fenced-groups/{group}': async (ctx, { params, body: { hosts, vms } }) => {
      respondJson(ctx, 200, await fencedGroups.set(scopeOf(ctx), { name: params.group, hosts, vms }));
    },

    'DELETE /api/v1/fenced-groups/{group}': async (ctx, { params }) => {
      await fencedGroups.remove(scopeOf(ctx), params.group);
      respondEmpty(ctx);
    },
  };
}
