import type { VM_OPERATIONS } from '../../../api/operations/vms.ts';
import type { DeclaredVm, DeletedVm, MovedVm, RestoredVm } from '../../../api/schemas/vms.ts';
import { renderConfig } from '../../../features/hypervisors/guest/render.ts';
import { withDefaultResolvers } from '../../../features/hypervisors/guest/resolvers.ts';
import { parseListPosition } from '../../../core/allocations/list-position.ts';
import { parseSortKey } from '../../../core/engine/queries/sorted-list.ts';
import type { UseCases } from '../../use-cases.ts';
import { keptMacWarnings, unmetPinWarnings } from '../../../features/hypervisors/vms/replacer.ts';
import { scopeOf } from '../access.ts';
import type { Handlers } from '../endpoints.ts';
import type { HttpLog } from '../error-handler.ts';
import { pageRequestOf, parseCursor, respondList } from '../pagination.ts';
import { declarationOf, namesOf } from '../requests/vm-body.ts';
import { respondJson } from '../respond.ts';
import { SameMacs } from '../same-macs.ts';
import { warnOfStrangers } from '../stranger-warning.ts';
import { viewObserved } from '../views/listed-vm-view.ts';
import { VmViews } from '../views/vm-view.ts';
import { addWarnings } from '../warning.ts';

const FAMILIES = { '4': 4, '6': 6 } as const;
const TAKEN_OVER =
  'Nothing was released, because another instance has taken over this VM. To release it anyway, leave out instance';

/** The handlers of VMs. */
export function vmHandlers(
  {
    vmDirectory,
    vmChanges,
    readdressing,
    vmMoves,
    vmNaming,
    vmRestores,
    sightings,
    strangers,
    chains,
    hosts,
  }: UseCases,
  log: HttpLog,
): Handlers<typeof VM_OPERATIONS> {
  const view = new VmViews();

  return {
    'GET /api/v1/vms': async (ctx, { query: { cursor, limit, sort, q, ...rest } }) => {
      const scope = scopeOf(ctx);
      const filter = { ...rest, text: q };
      const inOrderOfAddresses = () => {
        const after = parseCursor(cursor, (text) => (parseListPosition(text) ? text : undefined));
        return vmDirectory.list(scope, { ...filter, after });
      };
      await respondList(
        ctx,
        pageRequestOf(ctx, limit),
        sort === undefined
          ? inOrderOfAddresses()
          : vmDirectory.sorted(scope, filter, { sort, limit, after: parseCursor(cursor, parseSortKey) }),
        ({ vm }) => Object.assign(view.vm(vm), viewObserved(sightings, vm)),
        ({ position }) => position,
      );
    },

    'GET /api/v1/vms/{vm_id}': async (ctx, { params, query: { vrf, by } }) => {
      const scope = scopeOf(ctx);
      const reference = { vmId: params.vm_id, vrf };
      const vm = await (by === 'vmid' ? vmDirectory.getByVmid(scope, reference) : vmDirectory.get(scope, reference));
      respondJson(ctx, 200, view.vm(vm));
    },

    'GET /api/v1/vms/{vm_id}/config': async (ctx, { params, query: { format = 'cloud-init', nic, family, vrf } }) => {
      const scope = scopeOf(ctx);
      const vm = await vmDirectory.get(scope, { vmId: params.vm_id, vrf });
      const guest = view.vm(vm);
      const nics = withDefaultResolvers(guest.nics, ({ network_id }) =>
        hosts.defaultResolvers(scope, network_id, vm.host),
      );
      const { text, warnings } = renderConfig({ ...guest, nics }, format, { nic, family: family && FAMILIES[family] });
      addWarnings(ctx, ...warnings);
      ctx.type = 'text';
      ctx.body = text;
    },

    'PUT /api/v1/vms/{vm_id}': async (ctx, { params, query: { vrf, instance, dry_run = false }, body }) => {
      const scope = scopeOf(ctx);
      const declaration = { ...declarationOf({ vmId: params.vm_id, vrf }, body), instance };
      const { vm, created, declared, released, kept } = await vmChanges.declare(scope, declaration, {
        dryRun: dry_run,
      });
      // The warning names the other VM, which a host's token may not see.
      if (!dry_run && scope.host === undefined) new SameMacs(log).add(declared).report(ctx);
      warnOfStrangers(ctx, strangers, declared);
      addWarnings(
        ctx,
        ...keptMacWarnings(vm, released),
        ...unmetPinWarnings(strangers.pins, vm),
        ...chains.warningsOf(scope, vm),
      );
      const response: DeclaredVm = {
        ...view.vm(vm),
        released: released.map(view.released),
        ...(kept && { kept: kept.map(({ network, allocation }) => network.ipAt(allocation.offset)) }),
        dry_run,
      };
      respondJson(ctx, created && !dry_run ? 201 : 200, response);
    },

    'PATCH /api/v1/vms/{vm_id}': async (ctx, { params, query: { vrf, dry_run = false }, body }) => {
      const hostname = body.hostname === '' ? null : body.hostname;
      const request = { vmId: params.vm_id, vrf, hostname, names: namesOf(body) };
      const vm = await vmNaming.update(scopeOf(ctx), request, { dryRun: dry_run });
      respondJson(ctx, 200, { ...view.vm(vm), released: [], dry_run } satisfies DeclaredVm);
    },

    'POST /api/v1/vms/{vm_id}/replace-addresses': async (ctx, { params, query: { vrf, dry_run = false }, body }) => {
      const request = { vmId: params.vm_id, vrf, ips: body.ips, nic: body.nic ?? undefined };
      const scope = scopeOf(ctx);
      const { vm, declared, released } = await readdressing.replace(scope, request, { dryRun: dry_run });
      warnOfStrangers(ctx, strangers, declared);
      addWarnings(
        ctx,
        ...keptMacWarnings(vm, released),
        ...unmetPinWarnings(strangers.pins, vm),
        ...chains.warningsOf(scope, vm),
      );
      respondJson(ctx, 200, { ...view.vm(vm), released: released.map(view.released), dry_run } satisfies DeclaredVm);
    },

    'POST /api/v1/vms/{vm_id}/move': async (ctx, { params, query: { vrf, dry_run = false }, body }) => {
      const move = {
        vmId: params.vm_id,
        vrf,
        host: body.host,
        from: body.from ?? undefined,
        force: body.force ?? false,
      };
      const scope = scopeOf(ctx);
      const { vm, from, warnings } = await vmMoves.move(scope, move, { dryRun: dry_run });
      addWarnings(ctx, ...warnings, ...chains.warningsOf(scope, vm));
      respondJson(ctx, 200, { ...view.vm(vm), moved_from: from ?? null, dry_run } satisfies MovedVm);
    },

    'POST /api/v1/vms/{vm_id}/restore': async (ctx, { params, query: { vrf, ips, dry_run = false } }) => {
      const scope = scopeOf(ctx);
      const request = { vmId: params.vm_id, vrf, ips };
      const { vm, deletedAt, allocated, skipped } = await vmRestores.restore(scope, request, { dryRun: dry_run });
      if (!dry_run) new SameMacs(log).add(allocated).report(ctx);
      warnOfStrangers(ctx, strangers, allocated);
      addWarnings(ctx, ...chains.warningsOf(scope, vm));
      respondJson(ctx, 200, {
        ...view.vm(vm),
        deleted_at: new Date(deletedAt).toISOString(),
        restored: allocated.length > 0,
        skipped: [...skipped],
        dry_run,
      } satisfies RestoredVm);
    },

    'DELETE /api/v1/vms/{vm_id}': async (
      ctx,
      { params, query: { vrf, all_vrfs, host, instance, dry_run = false } },
    ) => {
      const removal = { vmId: params.vm_id, vrf, allVrfs: all_vrfs, host, instance };
      const vm = await vmChanges.remove(scopeOf(ctx), removal, { dryRun: dry_run });
      if (vm.nics.length === 0) addWarnings(ctx, TAKEN_OVER);
      respondJson(ctx, 200, { ...view.vm(vm), dry_run } satisfies DeletedVm);
    },
  };
}
