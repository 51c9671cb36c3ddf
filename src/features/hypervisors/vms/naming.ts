import { invalid, PoolError } from '../../../base/errors.ts';
import { hasStarted } from '../../../core/pool/allocation/epoch.ts';
import { decideUpdate } from '../../../core/pool/decide/update.ts';
import type { Origin } from '../../../core/pool/events/events.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import { isUuid } from '../../../base/uuid.ts';
import { shellWord } from '../../../base/shell-quote.ts';
import { allocationAfter } from '../../../core/allocations/allocation-request.ts';
import type { Decision } from '../../../core/engine/commit/decision.ts';
import { command, vrfFlagOf } from '../../../core/engine/wording/remedy.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { affectedOf } from './changes.ts';
import { type ChangeOptions, commitOnLatest } from './commit.ts';
import { type NamesChange, sharesNames } from './names.ts';
import { severalRealmsError } from '../../../core/engine/scope/realms.ts';
import { isLinked, type Vm, vmNotFoundError, type VmReference } from './vm.ts';
import type { VmOptions } from './options.ts';

interface NamingRequest extends VmReference {
  /** Undefined leaves the host name unchanged, and null removes it. */
  readonly hostname?: string | null | undefined;
  readonly names: NamesChange;
}

/**
 * Changes the names of a VM. Unlike a declaration, it needs no list of the VM's NICs, which an agent may be maintaining.
 */
export class VmNaming {
  readonly #options: VmOptions;

  constructor(options: VmOptions) {
    this.#options = options;
  }

  /** @throws PoolError `allocation_not_found`, `ambiguous_vrf`, `invalid_request` */
  update(scope: Scope, request: NamingRequest, options: ChangeOptions): Promise<Vm> {
    const { finder, transactions } = this.#options;
    const affected = () => {
      const all = finder.visible(scope, request);
      return { ...affectedOf(request.vmId, all, []), all };
    };
    return commitOnLatest(
      transactions,
      scope,
      affected,
      (origin, _, { all }) => this.#decide(request, all, origin),
      options,
    );
  }

  #decide({ vmId, hostname, names }: NamingRequest, all: readonly LocatedAllocation[], origin: Origin): Decision<Vm> {
    const { finder, realms } = this.#options;
    if (all.length === 0) throw vmNotFoundError(vmId);
    if (realms.of(all).length > 1) throw severalRealmsError(vmId, all, 'declare it with all its NICs');
    if (all.every(({ allocation }) => allocation.attributes.floating)) {
      throw invalid(
        'vm_id',
        `${vmId} has only floating addresses, which have their own names: change those allocations`,
      );
    }
    const before = finder.assemble(vmId, all);
    if (hostname !== undefined && hostname !== (before.hostname ?? null)) {
      this.#refuseNamedByHypervisor(before, all, hostname);
    }
    const updates = all.map(({ network, allocation }) => {
      const events = sharesNames(allocation.attributes, before.hostname)
        ? decideUpdate(network, allocation, { hostname, meta: names }, origin)
        : [];
      return { events, network, allocation: allocationAfter(allocation, events[0]) };
    });
    return { events: updates.flatMap(({ events }) => events), result: finder.assemble(vmId, updates) };
  }

  /** Refuses a name that the VM's next start would replace. A VM that a user has entered under another ID than its UUID keeps its name. */
  #refuseNamedByHypervisor(vm: Vm, all: readonly LocatedAllocation[], wanted: string | null): void {
    const { id, host = '' } = vm;
    const agent = this.#options.hosts.all.get(host);
    if (!agent || all.some(isLinked) || !(isUuid(id) || hasStarted(all))) return;
    const name = wanted ?? 'NAME';
    const rename = agent.report.inventory
      ? "Change the guest's name in Proxmox (Options > Name, or DNS > Hostname for a container)"
      : `Shut the VM down, and run virsh domrename ${shellWord(id)} ${shellWord(name)} on ${host}`;
    const alias = command('vm set', id, '--aliases', name, ...vrfFlagOf(all[0]?.network.vrf));
    const text = `VM ${id} gets its host name from its hypervisor. ${rename}. To add a DNS name instead, run: ${alias}`;
    throw new PoolError('invalid_request', text, { field: 'hostname', vm_id: id });
  }
}
