import type { HOOK_OPERATIONS } from '../../../../api/operations/hook.ts';
import { vmIdField } from '../../../../api/validation/fields.ts';
import { parseAddress } from '../../../../base/net/address.ts';
import { invalidAddressError } from '../../../../core/allocations/allocations.ts';
import type { HookAllocations } from '../../../../core/hook/allocations.ts';
import type { Hooks } from '../../../../core/hook/hooks.ts';
import { hookRefusalOf } from '../../../../core/hook/messages.ts';
import type { HookReleases } from '../../../../core/hook/releases.ts';
import type { SightingUseCases } from '../../../../features/hypervisors/sightings/use-cases.ts';
import { scopeOf } from '../../access.ts';
import type { Handlers } from '../../endpoints.ts';
import type { HttpLog } from '../../error-handler.ts';
import { SameMacs } from '../../same-macs.ts';
import { warnOfObstacles } from '../../obstacle-warning.ts';
import { Views } from '../../views/view.ts';
import { hookHostField, readHookCall } from './call.ts';
import { respondOrders } from './lines.ts';
import { variablesOf, vmStartOf } from './start.ts';
import { vmRunRefusalOf, vmRunRequestOf, vmRunVariablesOf } from './vm-run.ts';

interface Services extends Pick<SightingUseCases, 'observedObstacles'> {
  readonly hooks: Hooks;
  readonly hookAllocations: HookAllocations;
  readonly hookReleases: HookReleases;
}

/** The handlers of config/vm-hook.sh and config/vm-run.sh. */
export function hookHandlers(services: Services, log: HttpLog): Handlers<typeof HOOK_OPERATIONS> {
  const { hooks, hookAllocations, hookReleases, observedObstacles } = services;
  const view = new Views();

  return {
    'POST /api/v1/hook/start': async (ctx, { body }) => {
      const scope = scopeOf(ctx);
      const { call, form } = await readHookCall(body);
      const isVmRun = call.program === 'vm-run';
      const { requests, ...vm } = vmStartOf(form, call.host);
      const wanted = isVmRun ? requests.map((each) => vmRunRequestOf(form, each)) : requests;
      const allocate = () => hookAllocations.allocate(scope, wanted);
      const { results, ...orders } = await hooks.start(scope, call, { ...vm, allocate });

      warnOfObstacles(ctx, observedObstacles, results);
      new SameMacs(log).add(results).report(ctx);
      if (isVmRun) {
        const warnings = [...(orders.warnings ?? []), ...results.flatMap((result) => result.warnings ?? [])];
        const variables = results.flatMap((result) => vmRunVariablesOf(view, call, form, result));
        respondOrders(ctx, view, { ...orders, warnings, refusal: vmRunRefusalOf(orders.refusal, vm.vmId) }, variables);
      } else {
        const variables = variablesOf(view, results, form.get('mac') === 'auto');
        respondOrders(ctx, view, { ...orders, refusal: hookRefusalOf(orders.refusal) }, variables);
      }
    },

    'POST /api/v1/hook/offer': async (ctx, { body }) => {
      const { call } = await readHookCall(body);
      respondOrders(ctx, view, await hooks.offer(scopeOf(ctx), call));
    },

    'DELETE /api/v1/hook/release': async (ctx, { query }) => {
      const { vm_id = '', ip, pending } = query;
      const note = query.note?.split('\n', 1)[0];
      const host = hookHostField(query.host ?? '');
      if (ip !== undefined && !parseAddress(ip)) throw invalidAddressError(ip);

      const orders = await (pending === undefined
        ? hookReleases.release(scopeOf(ctx), {
            vmId: vmIdField('VM_ID', vm_id),
            host,
            note,
            ip,
            isStop: query.command === 'stop',
          })
        : hookReleases.releasePending(scopeOf(ctx), { host, marker: pending, note }));
      respondOrders(ctx, view, orders);
    },
  };
}
