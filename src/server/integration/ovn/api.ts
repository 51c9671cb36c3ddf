import { STATUS_CODES } from 'node:http';
import Router, { type RouterContext } from '@koa/router';
import type { Middleware } from 'koa';
import type { OperationId } from '../../../api/endpoints.ts';
import { type ErrorCode, PoolError } from '../../../base/errors.ts';
import type { OvnUseCases } from '../../../features/ipam/ovn/use-cases.ts';
import { setJson } from '../json.ts';
import type { Server } from '../server.ts';
import {
  checkAllocation,
  checkRegistration,
  parseOvnSubnets,
  requireValidCluster,
  toMembership,
  toWorkload,
} from './requests.ts';
import { allocationView, pageView, statusView } from './responses.ts';

const PREFIX = '/ovn/v1';
/** The path of the status probe, which responds with 200 even while the server is loading. */
export const OVN_STATUS_PATH = `${PREFIX}/status`;
const MEMBERSHIP = `${PREFIX}/networks/:network/clusters/:cluster`;

/** The HTTP statuses that differ from ours in this API. Its client gives up after a 4xx, and retries after a 503. */
const STATUS: Readonly<Partial<Record<ErrorCode, number>>> = {
  invalid_address: 409,
  conflict: 503,
  network_draining: 503,
  storage_full: 503,
};

/**
 * The API through which OVN-Kubernetes proposes to use an external IPAM. Experimental, as the proposal may change:
 * OKEP-6831, https://github.com/ovn-kubernetes/ovn-kubernetes/pull/6832
 */
export function ovnApi({ registrations, workloads }: OvnUseCases, server: Server) {
  const admit = async (ctx: RouterContext, operation: OperationId) => {
    const scope = await server.admit(ctx, operation);
    const membership = toMembership(ctx.params);
    if (scope.host !== undefined || (scope.role !== undefined && scope.actor !== membership.cluster)) {
      const text = `${scope.actor} cannot act for the cluster ${membership.cluster}: use a token with that name, created without --own`;
      throw new PoolError('forbidden', text);
    }
    return { scope, membership };
  };

  const router = new Router({ sensitive: true });
  router.put(MEMBERSHIP, async (ctx) => {
    const { scope, membership } = await admit(ctx, 'POST /api/v1/networks');
    requireValidCluster(membership);
    await registrations.register(scope, membership, parseOvnSubnets(await server.readBody(ctx, checkRegistration)));
    ctx.status = 204;
  });

  router.delete(MEMBERSHIP, async (ctx) => {
    const { scope, membership } = await admit(ctx, 'DELETE /api/v1/networks/{network}');
    await registrations.deregister(scope, membership);
    ctx.status = 204;
  });

  router.post(`${MEMBERSHIP}/allocations`, async (ctx) => {
    const { scope, membership } = await admit(ctx, 'POST /api/v1/allocations');
    const request = toWorkload(membership, await server.readBody(ctx, checkAllocation));
    const results = await workloads.allocate(scope, request);
    ctx.status = results.some(({ created }) => created) ? 201 : 200;
    setJson(ctx, allocationView(request.fullName, request.workload, results));
  });

  router.get(`${MEMBERSHIP}/allocations`, async (ctx) => {
    const { scope, membership } = await admit(ctx, 'GET /api/v1/allocations');
    setJson(ctx, pageView(membership, await workloads.list(scope, membership), new URLSearchParams(ctx.querystring)));
  });

  router.delete(`${MEMBERSHIP}/allocations/:workload`, async (ctx) => {
    const { scope, membership } = await admit(ctx, 'POST /api/v1/allocations/{id}/release');
    await workloads.release(scope, { ...membership, workload: ctx.params.workload ?? '' });
    ctx.status = 204;
  });

  router.get(OVN_STATUS_PATH, async (ctx) => {
    const scope = await server.admit(ctx, 'GET /api/v1/summary', { isProbe: true });
    setJson(ctx, statusView(server.health.ready, registrations.list(scope)));
  });

  router.all(`${PREFIX}/{*rest}`, ({ method, path }) => {
    throw new PoolError('route_not_found', `No route ${method} ${path.slice(0, 128)}`);
  });

  return { prefix: PREFIX, errorHandler: problems(server), routes: router.routes() as Middleware };
}

/** Responds to errors as RFC 9457 says. */
function problems(server: Server): Middleware {
  return async (ctx, next) => {
    try {
      await next();
    } catch (thrown) {
      const { error, status: own } = server.fail(ctx, thrown);
      if (error.code === 'loading' && ctx.path === OVN_STATUS_PATH) {
        setJson(ctx, statusView(false, new Map()));
        return;
      }
      const status = STATUS[error.code] ?? own;
      if (status === 503 && !ctx.res.hasHeader('Retry-After')) ctx.set('Retry-After', '5');
      ctx.status = status;
      setJson(ctx, { type: 'about:blank', title: STATUS_CODES[status], status, detail: error.message });
      ctx.type = 'application/problem+json';
    }
  };
}
