import { BLOCK_LIST_LIMIT, FIRST_BLOCKS } from '../../../api/values/limits.ts';
import type { CarveRequest, ContainerBlock } from '../../../api/schemas/carving.ts';
import { cidrField } from '../../../api/validation/fields.ts';
import type { CONTAINER_OPERATIONS } from '../../../api/operations/containers.ts';
import { invalid, PoolError } from '../../../base/errors.ts';
import { formatCidr, lastAddress } from '../../../base/net/cidr.ts';
import { cidrRangeOf, isPlaced } from '../../../base/net/placement.ts';
import type { BlockState, Carving, RequestedCarving } from '../../../features/ipam/networks/carving.ts';
import type { Containers } from '../../../features/ipam/networks/containers.ts';
import type { Renumberings } from '../../../features/ipam/planning/renumberings.ts';
import type { Realizations } from '../../../features/clouds/service/realization/realizations.ts';
import { scopeOf } from '../access.ts';
import { containerSpecOf } from '../requests/container-spec.ts';
import type { Handlers } from '../endpoints.ts';
import { idPartOf } from '../requests/idempotency-key.ts';
import { filterSlices, parseCursor, respondList, pageRequestOf } from '../pagination.ts';
import { realizationFor, realizedViews, refusePlainDryRun, refuseRealizing, takeRealizing } from '../realization.ts';
import { respondJson } from '../respond.ts';
import type { Templates } from '../requests/templates.ts';
import { Views } from '../views/view.ts';
import { addWarnings } from '../warning.ts';
import { specOf } from '../requests/network-body.ts';

interface Services {
  readonly containers: Containers;
  readonly carving: Carving;
  readonly realizations: Realizations;
  readonly renumberings: Renumberings;
}

/** Block lists are paged by default, because a /8 has more than a million blocks of /28. */
const PAGE_SIZE = 1000;
const TOO_MANY = `This list has over ${BLOCK_LIST_LIMIT} blocks, so it breaks off: set a limit, or a shorter prefix_length`;

/** The handlers of the children and blocks of containers. The containers themselves are handled in {@link ./networks.ts}. */
export function containerHandlers(
  { containers, carving, realizations, renumberings }: Services,
  templates: Templates,
): Handlers<typeof CONTAINER_OPERATIONS> {
  const view = new Views();

  return {
    'GET /api/v1/networks/{network}/children': async (ctx, { params, query }) => {
      const children = containers.children(scopeOf(ctx), params.network, query.vrf);
      const placed = filterSlices(children, ({ block }) => isPlaced(cidrRangeOf(block.cidr), query));
      await respondList(ctx, pageRequestOf(ctx, undefined), placed, (entry) =>
        Object.assign(view.entry(entry), realizationFor(realizations, scopeOf(ctx), entry.block)),
      );
    },

    'POST /api/v1/networks/{network}/children': async (ctx, { params, query, body: { renumber_from, ...body } }) => {
      const { realizing, rest } = takeRealizing(body);
      refusePlainDryRun(realizing);
      const request = { ...carveRequestOf(rest, templates), key: idPartOf(ctx) };

      if (renumber_from !== undefined) {
        if (realizing.realize || request.kind !== 'network' || (request.count ?? 1) > 1) {
          throw invalid('renumber_from', 'it needs a single new network, without realize');
        }
        refuseRealizing(realizing);

        const scope = scopeOf(ctx);
        const carve = await carving.carving(scope, params.network, request, query.vrf);
        const { blocks, isNew } = await renumberings.startIntoNew(scope, renumber_from, carve);
        respondJson(ctx, isNew ? 201 : 200, blocks.map(view.block));
        return;
      }

      if (realizing.realize && request.kind === 'network') {
        const scope = scopeOf(ctx);
        const decide = await carving.carving(
          scope,
          params.network,
          { ...request, subnet: realizing.request },
          query.vrf,
        );
        const carved = await realizations.add(scope, realizing.terms, [realizing.request], decide);
        const { blocks, isNew } = carved.result;
        respondJson(
          ctx,
          isNew && !carved.isDryRun ? 201 : 200,
          blocks.map(realizedViews(view, realizations, scope, carved)),
        );
        return;
      }

      refuseRealizing(realizing);
      const { blocks, isNew } = await carving.carve(scopeOf(ctx), params.network, request, query.vrf);
      respondJson(ctx, isNew ? 201 : 200, blocks.map(view.block));
    },

    'GET /api/v1/networks/{network}/blocks': async (ctx, { params, query }) => {
      const { prefix_length: prefixLength, limit, cursor, ...filter } = query;
      const from = parseCursor(cursor, (text) => (/^\d{1,39}$/.test(text) ? BigInt(text) : undefined));
      const selection = pageRequestOf(ctx, limit, PAGE_SIZE);
      const scope = scopeOf(ctx);
      const wanted = { ...filter, prefixLength, from };
      const isEndless =
        selection.limit === undefined && (await carving.hasMoreBlocks(scope, params.network, wanted, BLOCK_LIST_LIMIT));
      if (isEndless) addWarnings(ctx, TOO_MANY);
      const all = carving.blocks(scope, params.network, wanted);
      const blocks = isEndless ? breakOff(all) : all;
      await respondList(ctx, selection, blocks, viewBlock, ({ cidr }) => String(lastAddress(cidr) + 1n));
    },
  };
}

/** Ends a stream with an error after its first rows. That closes the connection, so the client cannot mistake them for the whole list. */
async function* breakOff(slices: AsyncIterable<BlockState[]>): AsyncGenerator<BlockState[]> {
  let count = 0;
  for await (const slice of slices) {
    yield slice;
    count += slice.length;
    if (count >= FIRST_BLOCKS) throw new PoolError('invalid_request', TOO_MANY, { field: 'limit' });
  }
}

function viewBlock({ cidr, status, holders }: BlockState): ContainerBlock {
  return {
    cidr: formatCidr(cidr),
    status,
    used_by: holders.map(({ id, kind, cidrText, settings }) => ({
      id,
      kind,
      cidr: cidrText,
      name: settings.name ?? '',
    })),
  };
}

function carveRequestOf(body: CarveRequest, templates: Templates): RequestedCarving {
  const { kind = 'network', prefix_length, hosts, cidr, count, name, strategy = 'best', ...rest } = body;
  const { status, drain, cooldown_seconds, sticky_seconds, cooldown_policy, unique_mac, ...others } = rest;
  const choices = withoutNulls({ status, drain, cooldown_seconds, sticky_seconds, cooldown_policy, unique_mac });
  const settings = specOf(templates.complete({ ...others, ...choices }));
  if (kind === 'container') containerSpecOf(settings);
  return {
    kind,
    prefixLength: prefix_length ?? undefined,
    hosts: hosts ?? undefined,
    cidr: cidr ? cidrField('cidr', cidr) : undefined,
    count: count ?? undefined,
    name: name ?? undefined,
    strategy,
    settings,
  };
}

/** Drops the fields that are null or undefined, so that a template or the default applies to them. */
function withoutNulls<Fields extends object>(fields: Fields) {
  const entries = Object.entries(fields).filter(([, value]) => value !== null && value !== undefined);
  return Object.fromEntries(entries) as { [Name in keyof Fields]?: NonNullable<Fields[Name]> };
}
