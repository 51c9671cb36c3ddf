import Router from '@koa/router';
import type { Context, Middleware } from 'koa';
import type { OperationId } from '../../../api/endpoints.ts';
import { PoolError } from '../../../base/errors.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { AttachmentFolders } from '../../../features/hypervisors/vms/attachment-folders.ts';
import type { Attachments } from '../../../features/hypervisors/vms/attachments.ts';
import { guestNicOf } from '../../../features/hypervisors/vms/guest-settings.ts';
import { validOf } from '../../http/requests/json.ts';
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
import { openPluginFolder, type PluginFolder, prependOrders, splitBody } from './folder.ts';
import { errorView, requireSameResult } from './responses.ts';
import { resultView } from './result.ts';

const PREFIX = '/cni';

/** A GC request lists all containers of a host, with about 200 bytes for each. */
const CNI_BODY_LIMIT = 1024 * 1024;

interface CniUseCases {
  readonly attachments: Attachments;
  readonly attachmentFolders: AttachmentFolders;
}

/** Returns the result of a command, or undefined if it has none. */
type Command = (scope: Scope, call: CniCall, folder: PluginFolder, ctx: Context) => Promise<unknown>;

/**
 * The logic of the CNI IPAM plugin. config/cni/ippool posts its standard input to the route of its command, with its environment in
 * headers, and its saved responses before the input (folder.ts).
 * https://github.com/containernetworking/cni/blob/main/SPEC.md
 */
export function cniApi({ attachments, attachmentFolders }: CniUseCases, server: Server) {
  const router = new Router({ sensitive: true });

  /** Registers a CNI command. @param operation the operation of our own API whose permission and rate limit apply */
  const command = (name: string, operation: OperationId, run: Command) => {
    const check = name === 'DEL' ? checkConfigOfDel : checkConfig;

    router.post(`${PREFIX}/v2/${name}`, async (ctx) => {
      const scope = await server.admit(ctx, operation, { isProbe: name === 'STATUS' });
      if (scope.host !== undefined) {
        throw new PoolError('forbidden', 'CNI needs a token that was created without --own');
      }

      const { listing, json } = await splitBody(await server.readText(ctx), CNI_BODY_LIMIT);
      const call = callOf(ctx, validOf<CniConfig>(check(json)));
      const folder = await openPluginFolder(attachmentFolders, ctx, scope, call, listing);
      setJson(ctx, (await run(scope, call, folder, ctx)) ?? {});
    });
  };

  command('ADD', 'PUT /api/v1/vms/{vm_id}', async (scope, call, folder) => {
    requireValidRoutes(call.config);
    const attachment = call.attachment();
    const nic = call.nic();
    const attached = await folder.add(attachment.vmId, () => attachments.attach(scope, attachment, nic));
    return attached && resultView(call.config, guestNicOf(attached), attached.vm.nics.map(guestNicOf));
  });

  command('DEL', 'DELETE /api/v1/vms/{vm_id}', async (scope, call, folder) => {
    const reference = call.reference();
    await folder.remove(
      (key) => key === reference.key,
      () => attachments.detach(scope, reference),
    );
  });

  command('CHECK', 'GET /api/v1/vms/{vm_id}', async (scope, call, folder) => {
    if (await folder.offer()) requireSameResult(call.config, await attachments.addresses(scope, call.reference()));
  });

  command('STATUS', 'GET /api/v1/vms', async (scope, { config }, folder) => {
    const networks = attachedNetworksOf(config);
    if (await folder.offer()) await attachments.requireRoom(scope, networks);
  });

  command('GC', 'DELETE /api/v1/vms/{vm_id}', async (scope, call, folder, ctx) => {
    const isStale = call.staleness();
    if (!isStale) return;

    const networks = attachedNetworksOf(call.config);
    // Stop if the plugin has disconnected: its runtime then goes on to start containers that are not in the list.
    const isGone = (key: string) => isStale(key) && ctx.writable;
    // With ipam.host, any machine may clean up for a host that is lost.
    const machine = call.config.ipam.host === undefined ? call.machine : undefined;
    await folder.remove(isStale, () => attachments.collect(scope, networks, isGone, machine));
  });

  router.all(`${PREFIX}/{*rest}`, ({ method, path }) => {
    throw new PoolError(
      'route_not_found',
      `No route ${method} ${path.slice(0, 128)}: replace the plugin with this release's config/cni/ippool`,
    );
  });

  return { prefix: PREFIX, errorHandler: errors(server), routes: router.routes() as Middleware };
}

function callOf(ctx: Context, config: CniConfig): CniCall {
  requireVersion(config);
  return new CniCall(config, {
    host: ctx.get('CNI-Host'),
    machine: ctx.get('CNI-Machine'),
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
      setJson(ctx, errorView(error, status, ctx.path.endsWith('/STATUS')));
    }
    prependOrders(ctx);
  };
}
