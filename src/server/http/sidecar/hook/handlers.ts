import type { Context } from 'koa';
import type { HOOK_OPERATIONS } from '../../../../api/operations/hook.ts';
import { vmIdField } from '../../../../api/validation/fields.ts';
import { PoolError } from '../../../../base/errors.ts';
import { KeyedQueues } from '../../../../base/timing/keyed-queues.ts';
import { foldVm } from '../../../../base/uuid.ts';
import { parseAddress } from '../../../../base/net/address.ts';
import { invalidAddressError } from '../../../../core/allocations/allocations.ts';
import type { Scope } from '../../../../core/engine/scope/scope.ts';
import { PENDING, vmOfFile } from '../../../../core/hook/file-name.ts';
import type { HookAllocations } from '../../../../core/hook/allocations.ts';
import type { HookCall, HookOrders } from '../../../../core/hook/call.ts';
import type { HookCallers } from '../../../../core/hook/callers.ts';
import type { Hooks } from '../../../../core/hook/hooks.ts';
import { hookRefusalOf } from '../../../../core/hook/messages.ts';
import type { HookReleases } from '../../../../core/hook/releases.ts';
import type { SightingUseCases } from '../../../../features/hypervisors/sightings/use-cases.ts';
import { scopeOf } from '../../access.ts';
import type { Handlers } from '../../endpoints.ts';
import type { HttpLog } from '../../error-handler.ts';
import { parsePeer } from '../../limits/client-address.ts';
import { SameMacs } from '../../same-macs.ts';
import { warnOfObstacles } from '../../obstacle-warning.ts';
import { Views } from '../../views/view.ts';
import { hookFormOf, hookHostField, readHookCall } from './call.ts';
import { respondOrders } from './lines.ts';
import { variablesOf, vmStartOf } from './start.ts';
import { vmRunRefusalOf, vmRunRequestOf, vmRunVariablesOf } from './vm-run.ts';

interface Services extends Pick<SightingUseCases, 'observedObstacles'> {
  readonly hooks: Hooks;
  readonly hookAllocations: HookAllocations;
  readonly hookReleases: HookReleases;
  readonly hookCallers: HookCallers;
}

/** The handlers of config/vm-hook.sh and config/vm-run.sh. */
export function hookHandlers(services: Services, log: HttpLog): Handlers<typeof HOOK_OPERATIONS> {
  const { hooks, hookAllocations, hookReleases, hookCallers, observedObstacles } = services;
  const view = new Views();

  const queues = new KeyedQueues();
  /** One VM's calls take effect in the order of their arrival, however long the files of one take. */
  const inTurn = <T>({ tenant = '' }: Scope, vmId: string, run: () => Promise<T>): Promise<T> =>
    queues.run(`${tenant} ${foldVm(vmId)}`, run);

  async function readCall(ctx: Context, body: string, form?: URLSearchParams): Promise<HookCall> {
    const call = await readHookCall(body, form);
    const { tenant = '', host = call.host } = scopeOf(ctx);
    hookCallers.note(`${tenant} ${host}`, parsePeer(ctx.socket.remoteAddress ?? ''));
    return call;
  }

  async function start(ctx: Context, body: string, form: URLSearchParams) {
    const scope = scopeOf(ctx);
    const call = await readCall(ctx, body, form);
    const { requests, ...vm } = vmStartOf(form, call);
    const wanted = call.program === 'vm-run' ? requests.map((each) => vmRunRequestOf(form, each)) : requests;
    const allocate = async () => {
      if (call.program === 'hook') await hookReleases.endLastRun(scope, call, vm.vmId, form.get('stopped') === 'true');
      return form.get('resumes') === 'true'
        ? hookAllocations.wake(scope, wanted)
        : hookAllocations.allocate(scope, wanted);
    };
    return { call, vm, ...(await hooks.start(scope, call, { ...vm, allocate })) };
  }

  return {
    'POST /api/v1/hook/start': async (ctx, { body }) => {
      const scope = scopeOf(ctx);
      const form = hookFormOf(body);
      const { call, vm, results, ...orders } = await inTurn(scope, form.get('vm_id') ?? '', () =>
        start(ctx, body, form),
      );

      warnOfObstacles(ctx, observedObstacles, results);
      new SameMacs(log).add(results).report(ctx);
      if (call.program === 'vm-run') {
        const warnings = [...(orders.warnings ?? []), ...results.flatMap((result) => result.warnings ?? [])];
        const variables = results.flatMap((result) => vmRunVariablesOf(view, call, form, result));
        respondOrders(ctx, view, { ...orders, warnings, refusal: vmRunRefusalOf(orders.refusal, vm.vmId) }, variables);
      } else {
        const variables = variablesOf(view, results, form.get('mac') === 'auto');
        respondOrders(ctx, view, { ...orders, refusal: hookRefusalOf(orders.refusal) }, variables);
      }
    },

    'POST /api/v1/hook/offer': async (ctx, { body }) => {
      respondOrders(ctx, view, await hooks.offer(scopeOf(ctx), await readCall(ctx, body)));
    },

    'DELETE /api/v1/hook/release': async (ctx, { query }) => {
      const { vm_id = '', ip, pending } = query;
      const scope = scopeOf(ctx);
      const caller = {
        host: hookHostField(query.host ?? ''),
        note: query.note?.split('\n', 1)[0],
        saved: query.saved === undefined ? undefined : namesIn(query.saved, '.json'),
      };
      if (ip !== undefined && !parseAddress(ip)) throw invalidAddressError(ip);

      if (pending === undefined) {
        const release = { ...caller, vmId: vmIdField('VM_ID', vm_id), ip, isStop: query.command === 'stop' };
        respondOrders(ctx, view, await inTurn(scope, vm_id, () => hookReleases.release(scope, release)));
        return;
      }

      const byVm = Map.groupBy(namesIn(pending, PENDING), vmOfFile);
      // The markers of a VM that fails stay, and hold up no others.
      const onError = (error: unknown): HookOrders => {
        if (byVm.size === 1 || !(error instanceof PoolError)) throw error;
        return { isDeferred: true };
      };
      const all = await Promise.all(
        [...byVm].map(([id, markers]) =>
          inTurn(scope, id, () => hookReleases.releasePending(scope, caller, markers)).catch(onError),
        ),
      );
      const deletes = all.flatMap((orders) => orders.deletes ?? []);
      respondOrders(ctx, view, { ...all[0], deletes, isDeferred: all.some(({ isDeferred }) => isDeferred) });
    },
  };
}

/** Returns the names with an extension, in a list that slashes separate. */
function namesIn(list: string, extension: string): string[] {
  return list.split('/').filter((name) => name.endsWith(extension) && !/[^!-~]/.test(name));
}
