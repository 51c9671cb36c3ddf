import { timeField } from '../../../api/validation/fields.ts';
import type { RENUMBERING_OPERATIONS } from '../../../api/operations/renumberings.ts';
import type { RenumberedAddress, Renumbering } from '../../../api/schemas/renumberings.ts';
import type { RenumberingProgress, Renumberings } from '../../../features/ipam/planning/renumberings.ts';
import { scopeOf } from '../access.ts';
import type { Handlers } from '../endpoints.ts';
import { respondAll, respondList, pageRequestOf } from '../pagination.ts';
import { respondEmpty, respondJson } from '../respond.ts';

interface Services {
  readonly renumberings: Renumberings;
}

/** The handlers of renumberings. */
export function renumberingHandlers({ renumberings }: Services): Handlers<typeof RENUMBERING_OPERATIONS> {
  return {
    'GET /api/v1/renumberings': async (ctx) => {
      await respondAll(ctx, (await renumberings.list(scopeOf(ctx))).map(view));
    },

    'GET /api/v1/networks/{network}/renumbering': async (ctx, { params, query }) => {
      respondJson(ctx, 200, view(await renumberings.get(scopeOf(ctx), { ...query, ...params })));
    },

    'POST /api/v1/networks/{network}/renumbering': async (ctx, { params, query, body }) => {
      const date = dateOf(body.release_at) ?? undefined;
      respondJson(ctx, 200, view(await renumberings.start(scopeOf(ctx), { ...query, ...params }, body.to, date)));
    },

    'PATCH /api/v1/networks/{network}/renumbering': async (ctx, { params, query, body }) => {
      const change = { status: body.status, release_at: dateOf(body.release_at) };
      respondJson(ctx, 200, view(await renumberings.update(scopeOf(ctx), { ...query, ...params }, change)));
    },

    'DELETE /api/v1/networks/{network}/renumbering': async (ctx, { params, query }) => {
      await renumberings.remove(scopeOf(ctx), { ...query, ...params });
      respondEmpty(ctx);
    },

    'GET /api/v1/networks/{network}/renumbering/addresses': async (ctx, { params, query }) => {
      const pairs = await renumberings.addresses(scopeOf(ctx), { ...query, ...params });
      await respondList(
        ctx,
        pageRequestOf(ctx, undefined),
        pairs,
        ({ old, stage, oldIp, newIp }): RenumberedAddress => {
          const { vm_id, nic, attributes } = old;
          return { vm_id, nic, hostname: attributes.hostname ?? '', stage, old_ip: oldIp, new_ip: newIp ?? null };
        },
      );
    },

    'POST /api/v1/networks/{network}/renumbering/confirm': async (ctx, { params, query, body }) => {
      respondJson(ctx, 200, view(await renumberings.confirm(scopeOf(ctx), { ...query, ...params }, body.vm_ids)));
    },

    'POST /api/v1/networks/{network}/renumbering/abort': async (ctx, { params, query }) => {
      respondJson(ctx, 200, view(await renumberings.abort(scopeOf(ctx), { ...query, ...params })));
    },
  };
}

function dateOf(text: string | null | undefined): number | null | undefined {
  return typeof text === 'string' ? timeField('release_at', text) : text;
}

function view({ renumbering, source, target, stages }: RenumberingProgress): Renumbering {
  const { status, moved, problem = null, release_at, created_at, at } = renumbering;
  return {
    network_id: source.id,
    cidr: source.cidrText,
    to_network_id: renumbering.target,
    to_cidr: target?.cidrText ?? null,
    vrf: source.vrf,
    status,
    ...stages,
    moved,
    problem,
    release_at: release_at === undefined ? null : new Date(release_at).toISOString(),
    created_at: new Date(created_at).toISOString(),
    updated_at: new Date(at).toISOString(),
  };
}
