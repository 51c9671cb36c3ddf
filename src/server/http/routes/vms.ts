import type { Context } from 'koa';
import type { VM_OPERATIONS } from '../../../api/operations/vms.ts';
import type { DeclaredVm, DeletedVm, MovedVm, RestoredVm } from '../../../api/schemas/vms.ts';
import { renderConfig } from '../../../features/hypervisors/guest/render.ts';
import { withDefaultResolvers } from '../../../features/hypervisors/guest/resolvers.ts';
import { parseListPosition } from '../../../core/allocations/list-position.ts';
import { parseSortKey } from '../../../core/engine/queries/sorted-list.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { VmChangeOptions } from '../../../features/hypervisors/vms/commit.ts';
import type { VmEdit } from '../../../features/hypervisors/vms/edits.ts';
import type { UseCases } from '../../use-cases.ts';
import type { DeclarationResult } from '../../../features/hypervisors/vms/changes.ts';
import { addressesOfVm, type Vm } from '../../../features/hypervisors/vms/vm.ts';
import { disputesOfVm } from '../../../features/hypervisors/why/other-conflicts.ts';
import { keptMacWarnings, unmetPinWarnings } from '../../../features/hypervisors/vms/replacer.ts';
import { scopeOf } from '../access.ts';
import type { Handlers } from '../endpoints.ts';
import type { HttpLog } from '../error-handler.ts';
import { pageRequestOf, parseCursor, respondList } from '../pagination.ts';
import { declarationOf, moveOf, vmEditOf, vmPreconditionOf } from '../requests/vm-body.ts';
import { respondJson } from '../respond.ts';
import { SameMacs } from '../same-macs.ts';
import { warnOfObstacles } from '../obstacle-warning.ts';
import { conflictTestOf, viewObserved } from '../views/listed-vm-view.ts';
import { VmViews } from '../views/vm-view.ts';
import { addWarnings } from '../warning.ts';

const FAMILIES = { '4': 4, '6': 6 } as const;
const OTHER_INSTANCE =
  'Nothing was released, because this VM does not belong to that instance. To release it anyway, leave out instance';

const addressesOf = (vm: Vm | undefined) => (vm ? addressesOfVm(vm) : []);

/** The handlers of VMs. */
export function vmHandlers(
  {
    vmDirectory,
    vmChanges,
    guestWarnings,
    vmEdits,
    vmRestores,
    sightings,
    obstacles,
    observedObstacles,
    chains,
    hosts,
    hostLists,
    drifts,
  }: UseCases,
  log: HttpLog,
): Handlers<typeof VM_OPERATIONS> {
  const view = new VmViews();

  /** @param known the VM before the change, if the caller needs no warning about the problems that it had then */
  const warnOfChange = (ctx: Context, { vm, declared, released }: DeclarationResult, known: Vm | undefined) => {
    const scope = scopeOf(ctx);
    const isNew = ({ network, allocation: { attributes } }: LocatedAllocation) =>
      !addressesOf(known).some((old) => old.network === network && old.allocation.attributes.mac === attributes.mac);
    // The warning names the other VM, which a host's token may not see.
    if (scope.host === undefined) new SameMacs(log).add(known ? addressesOf(vm).filter(isNew) : declared).report(ctx);
    warnOfObstacles(ctx, observedObstacles, known ? declared.filter(({ created }) => created) : declared);

    const problemsOf = (each: Vm) => [
      ...unmetPinWarnings(obstacles.site.pins, each),
      ...chains.warningsOf(scope, each),
    ];
    const old = known ? problemsOf(known) : [];
    addWarnings(ctx, ...keptMacWarnings(vm, released), ...problemsOf(vm).filter((text) => !old.includes(text)));
  };

  const edit = async (ctx: Context, request: VmEdit, options: VmChangeOptions & { readonly dryRun: boolean }) => {
    guestWarnings.omitKnown(scopeOf(ctx));
    const edited = await vmEdits.edit(scopeOf(ctx), request, options);
    addWarnings(ctx, ...(edited.move?.warnings ?? []));
    warnOfChange(ctx, edited, edited.before);
    const released = edited.released.map(view.released);
    respondJson(ctx, 200, { ...view.vm(edited.vm), released, dry_run: options.dryRun } satisfies DeclaredVm);
  };

  return {
    'GET /api/v1/vms': async (ctx, { query: { cursor, limit, sort, ...filter } }) => {
      const scope = scopeOf(ctx);
      const isInConflict = conflictTestOf(
        await hostLists.conflicts(scope, undefined, Infinity),
        await drifts.providerConflicts(scope),
      );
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
        ({ vm }) =>
          Object.assign(view.vm(vm), viewObserved(sightings, vm), isInConflict(vm) && { reported_conflict: true }),
        ({ position }) => position,
      );
    },

    'GET /api/v1/vms/{vm_id}': async (ctx, { params, query: { vrf, by } }) => {
      const scope = scopeOf(ctx);
      const reference = { vmId: params.vm_id, vrf };
      const vm = await (by === 'vmid' ? vmDirectory.getByVmid(scope, reference) : vmDirectory.get(scope, reference));
      const disputes = disputesOfVm(obstacles, scope, vm);
      addWarnings(ctx, ...disputes.map(({ problem }) => problem));
      respondJson(ctx, 200, {
        ...view.vm(vm),
        ...(disputes.length > 0 && { disputed_ips: disputes.map(({ ip }) => ip) }),
      });
    },

    'GET /api/v1/vms/{vm_id}/config': async (ctx, { params, query: { format = 'cloud-init', nic, family, vrf } }) => {
      const scope = scopeOf(ctx);
      const vm = await vmDirectory.getForGuest(scope, { vmId: params.vm_id, vrf });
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
      const precondition = vmPreconditionOf(body);
      // Without `expected`, the caller may never have seen the VM.
      if (precondition) guestWarnings.omitKnown(scope);
      const result = await vmChanges.declare(scope, declaration, { dryRun: dry_run, precondition });
      warnOfChange(ctx, result, precondition && result.before);

      const { vm, created, released, kept } = result;
      const response: DeclaredVm = {
        ...view.vm(vm),
        released: released.map(view.released),
        ...(kept && { kept: kept.map(({ network, allocation }) => network.ipAt(allocation.offset)) }),
        dry_run,
      };
      respondJson(ctx, created && !dry_run ? 201 : 200, response);
    },

    'PATCH /api/v1/vms/{vm_id}': (ctx, { params, query: { vrf, dry_run = false }, body }) =>
      edit(ctx, vmEditOf({ vmId: params.vm_id, vrf }, body), { dryRun: dry_run, precondition: vmPreconditionOf(body) }),

    'POST /api/v1/vms/{vm_id}/replace-addresses': (ctx, { params, query: { vrf, dry_run = false }, body }) => {
      const nics = [{ nic: body.nic ?? undefined, ips: body.ips, path: '' }];
      return edit(ctx, { vmId: params.vm_id, vrf, nics }, { dryRun: dry_run });
    },

    'POST /api/v1/vms/{vm_id}/move': async (ctx, { params, query: { vrf, dry_run = false }, body }) => {
      const scope = scopeOf(ctx);
      const request = { vmId: params.vm_id, vrf, move: moveOf(body) };
      const { vm, move } = await vmEdits.edit(scope, request, { dryRun: dry_run });
      addWarnings(ctx, ...(move?.warnings ?? []), ...chains.warningsOf(scope, vm));
      respondJson(ctx, 200, { ...view.vm(vm), moved_from: move?.from ?? null, dry_run } satisfies MovedVm);
    },

    'POST /api/v1/vms/{vm_id}/restore': async (ctx, { params, query: { vrf, ips, dry_run = false } }) => {
      const scope = scopeOf(ctx);
      const request = { vmId: params.vm_id, vrf, ips };
      const { vm, deletedAt, allocated, skipped } = await vmRestores.restore(scope, request, { dryRun: dry_run });
      new SameMacs(log).add(allocated).report(ctx);
      warnOfObstacles(ctx, observedObstacles, allocated);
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
      if (vm.nics.length === 0) addWarnings(ctx, OTHER_INSTANCE);
      respondJson(ctx, 200, { ...view.vm(vm), dry_run } satisfies DeletedVm);
    },
  };
}
