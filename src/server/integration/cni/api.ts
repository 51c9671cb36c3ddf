import Router from '@koa/router';
import type { Context, Middleware } from 'koa';
import type { OperationId } from '../../../api/endpoints.ts';
import { PoolError } from '../../../base/errors.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { Attachments } from '../../../features/hypervisors/vms/attachments.ts';
import { guestNicOf } from '../../../features/hypervisors/vms/guest-settings.ts';
import { setJson } from '../json.ts';
import type { Server } from '../server.ts';
import { CniCall } from './call.ts';
import {
  attachedNetworksOf,
  checkConfig,
  checkConfigOfDel,
  type CniConfig,
  requireValidRoutes,
  requireVersion,
} from './config.ts';
import { errorView, requireSameResult } from './responses.ts';
import { resultView } from './result.ts';

const PREFIX = '/cni/v1';

/** A GC request lists all containers of a host, with about 200 bytes for each. */
export const CNI_BODY_LIMIT = 1024 * 1024;

/**
 * The logic of the CNI IPAM plugin. config/cni/ippool posts its standard input to the route of its command, with its environment in
 * headers. https://github.com/containernetworking/cni/blob/main/SPEC.md
 */
export function cniApi(attachments: Attachments, server: Server) {
  const router = new Router({ sensitive: true });

  /** Registers a CNI command. @param operation the operation of our own API whose permission and rate limit apply */
  const command = (
    name: string,
    operation: OperationId,
    run: (scope: Scope, call: CniCall, ctx: Context) => Promise<unknown>,
  ) =>
    router.post(`${PREFIX}/${name}`, async (ctx) => {
      const scope = await server.admit(ctx, operation, { isProbe: name === 'STATUS' });
      if (scope.host !== undefined) {
        throw new PoolError('forbidden', 'CNI needs a token that was created without --own');
      }

      const config = await server.readBody<CniConfig>(ctx, name === 'DEL' ? checkConfigOfDel : checkConfig);
      const result = await run(scope, callOf(ctx, config), ctx);
      if (result === undefined) ctx.status = 204;
      else setJson(ctx, result);
    });

  command('ADD', 'PUT /api/v1/vms/{vm_id}', async (scope, call) => {
    requireValidRoutes(call.config);
    const { vm, addresses } = await attachments.attach(scope, call.attachment(), call.nic());
    return resultView(call.config, guestNicOf({ addresses }), vm.nics.map(guestNicOf));
  });

  command('DEL', 'DELETE /api/v1/vms/{vm_id}', (scope, call) => attachments.detach(scope, call.reference()));

  command('CHECK', 'GET /api/v1/vms/{vm_id}', async (scope, call) => {
    requireSameResult(call.config, await attachments.addresses(scope, call.reference()));
  });

  command('STATUS', 'GET /api/v1/vms', async (scope, { config }) => {
    await attachments.requireRoom(scope, attachedNetworksOf(config));
  });

  command('GC', 'DELETE /api/v1/vms/{vm_id}', async (scope, call, ctx) => {
    const isStale = call.staleness();
    // Stop if the plugin has disconnected: its runtime then goes on to start containers that are not in the list.
    if (isStale) {
      await attachments.collect(scope, attachedNetworksOf(call.config), (key) => isStale(key) && ctx.writable);
    }
  });

  router.all(`${PREFIX}/{*rest}`, ({ method, path }) => {
    throw new PoolError('route_not_found', `No route ${method} ${path.slice(0, 128)}`);
  });

  return { prefix: PREFIX, errorHandler: errors(server), routes: router.routes() as Middleware };
}

function callOf(ctx: Context, config: CniConfig): CniCall {
  requireVersion(config);
  return new CniCall(config, {
    host: ctx.get('CNI-Host'),
    containerId: ctx.get('CNI-ContainerID'),
    // Node decodes headers as Latin-1, but the name must match its UTF-8 form in the list of a GC request.
    ifname: Buffer.from(ctx.get('CNI-Ifname'), 'latin1').toString(),
    args: ctx.get('CNI-Args'),
  });
}

function errors(server: Server): Middleware {
  return async (ctx, next) => {
    try {
      await next();
    } catch (thrown) {
      const { error, status } = server.fail(ctx, thrown);
      ctx.status = status;
      setJson(ctx, errorView(error, status, ctx.path === `${PREFIX}/STATUS`));
    }
  };
}
