/*
 * The plugin's saved responses. Its request is that of the hook (http/sidecar/hook/call.ts), followed by a line `--` and the CNI
 * configuration. The response has the hook's orders, and then the CNI result or error on its last line.
 */
import type { Context } from 'koa';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { HookOrders } from '../../../core/hook/call.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { AttachmentFolders } from '../../../features/hypervisors/vms/attachment-folders.ts';
import { canCall } from '../../http/access.ts';
import { bodyError, tooLarge } from '../../http/requests/json.ts';
import { parsedBody } from '../../http/requests/large-json.ts';
import { readHookCall } from '../../http/sidecar/hook/call.ts';
import { orderLinesOf } from '../../http/sidecar/hook/lines.ts';
import { Views } from '../../http/views/view.ts';
import type { CniCall } from './call.ts';

const SEPARATOR = '\n--\n';

/** Runs the change of a command, and keeps the plugin's files in step. If the plugin must first send their contents, it runs nothing. */
export interface PluginFolder {
  add<T extends { readonly addresses: readonly LocatedAllocation[] }>(
    vmId: string,
    attach: () => Promise<T>,
  ): Promise<T | undefined>;
  remove(isGone: (key: string) => boolean, detach: () => Promise<void>): Promise<void>;
  /** Returns whether the command can go on. */
  offer(): Promise<boolean>;
}

const NO_FOLDER: PluginFolder = {
  add: (_vmId, attach) => attach(),
  remove: (_isGone, detach) => detach(),
  offer: () => Promise.resolve(true),
};

/** @param limit for the configuration, in bytes @throws PoolError `invalid_json`, `payload_too_large` */
export async function splitBody(body: string, limit: number): Promise<{ listing: string; json: object }> {
  const end = body.indexOf(SEPARATOR);
  const config = Buffer.from(end < 0 ? '' : body.slice(end + SEPARATOR.length));
  if (config.length > limit) throw tooLarge(limit);

  try {
    return { listing: body.slice(0, end), json: await parsedBody(config) };
  } catch (error) {
    throw bodyError(error as Error, limit);
  }
}

/** @throws PoolError `invalid_request` */
export async function openPluginFolder(
  folders: AttachmentFolders,
  ctx: Context,
  scope: Scope,
  { host, machine }: CniCall,
  listing: string,
): Promise<PluginFolder> {
  // A token that may only read can still send STATUS and CHECK.
  if (host === undefined || !canCall(scope, 'POST /api/v1/hook/offer')) return NO_FOLDER;

  const call = { ...(await readHookCall(`program=cni&host=${host}&${listing}`)), machine };
  const keep = (orders: HookOrders): boolean => {
    ctx.state.cniOrders = orders;
    if (orders.refusal) throw orders.refusal;
    return !orders.wanted;
  };

  return {
    add: async (vmId, attach) => {
      let attaching: ReturnType<typeof attach> | undefined;
      keep(await folders.add(scope, call, vmId, async () => (await (attaching = attach())).addresses));
      return attaching;
    },
    remove: async (isGone, detach) => void keep(await folders.remove(scope, call, isGone, detach)),
    offer: async () => keep(await folders.offer(scope, call)),
  };
}

/** Puts the orders before the JSON of the response. The plugin obeys them even after a refusal. */
export function prependOrders(ctx: Context): void {
  const orders = ctx.state.cniOrders as HookOrders | undefined;
  if (!orders) return;

  const lines = [`ippool ${orders.wanted ? 'more' : 'ok'}`, ...orderLinesOf(new Views(), orders), String(ctx.body)];
  ctx.set('Content-Type', 'text/plain; charset=utf-8');
  ctx.body = lines.join('\n');
}
