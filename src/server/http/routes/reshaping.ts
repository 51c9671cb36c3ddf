import type { Context } from 'koa';
import { addressField, cidrField } from '../../../api/validation/fields.ts';
import type { RESHAPING_OPERATIONS } from '../../../api/operations/reshaping.ts';
import type { Reshaped } from '../../../api/schemas/reshaping.ts';
import type { ReshapedNetworks, ReshapeOptions, Reshaping } from '../../../features/ipam/planning/reshaping.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { scopeOf } from '../access.ts';
import type { Handlers } from '../endpoints.ts';
import { parseIfMatch } from '../etag.ts';
import { respondJson } from '../respond.ts';
import { warnOfUse } from '../use-warning.ts';
import { type Serializable, Views } from '../views/view.ts';
import { parseGatewayField } from '../requests/network-body.ts';

interface Services {
  readonly reshaping: Reshaping;
}

/** The handlers that split, merge, move, and resize networks. */
export function reshapingHandlers({ reshaping }: Services): Handlers<typeof RESHAPING_OPERATIONS> {
  const views = new Views();
  const viewOf = (networks: ReshapedNetworks['after']) =>
    networks.map(({ network, ...counts }) => ({ ...views.network(network), ...counts }));

  /** @param reshape the use case that splits, merges, moves, or resizes the network */
  const respond = async (
    ctx: Context,
    { vrf }: { readonly vrf?: string },
    { dry_run: isDryRun = false }: { readonly dry_run?: boolean },
    reshape: (scope: Scope, options: ReshapeOptions) => Promise<ReshapedNetworks>,
  ) => {
    const options = { vrf, isDryRun, precondition: parseIfMatch(ctx, views.network) };
    const { before, after, growth } = await reshape(scopeOf(ctx), options);
    respondJson(ctx, 200, {
      dry_run: isDryRun,
      before: viewOf(before),
      after: viewOf(after),
      ...(growth && {
        growth: {
          reserved: growth.reserved,
          held_back: growth.heldBack,
          waiting_for: growth.waitingFor,
          steps: growth.steps,
        },
      }),
    } satisfies Serializable<Reshaped>);
  };

  return {
    'POST /api/v1/networks/{network}/split': (ctx, { params: { network }, query, body }) => {
      const { prefix_length: prefixLength, gateway: ofOthers, gateways: texts } = body;
      const gateway = ofOthers === 'none' ? null : (ofOthers ?? undefined);
      const gateways = texts?.map((text) => addressField('gateways', text));
      const spec = { prefixLength, gateway, gateways };
      return respond(ctx, query, body, (scope, options) => reshaping.split(scope, network, spec, options));
    },

    'POST /api/v1/networks/{network}/merge': (ctx, { params: { network }, query, body }) => {
      const spec = { prefixLength: body.prefix_length, gateway: toGateway(body.gateway) };
      return respond(ctx, query, body, (scope, options) => reshaping.merge(scope, network, spec, options));
    },

    'POST /api/v1/networks/{network}/move': (ctx, { params: { network }, query, body }) =>
      respond(ctx, query, body, (scope, options) => reshaping.move(scope, network, body.vrf, options)),

    'POST /api/v1/networks/{network}/resize': async (ctx, { params: { network }, query, body }) => {
      const spec = { cidr: cidrField('cidr', body.cidr), gateway: toGateway(body.gateway) };
      await respond(ctx, query, body, (scope, options) => reshaping.resize(scope, network, spec, options));
      warnOfUse(ctx, [spec.cidr]);
    },
  };
}

/** Parses a gateway. Undefined keeps the current gateway, and null removes it. */
const toGateway = (text: string | null | undefined) => (typeof text === 'string' ? parseGatewayField(text) : text);
