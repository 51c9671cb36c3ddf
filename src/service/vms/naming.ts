import { invalid } from '../../errors.ts';
import { decideUpdate } from '../../pool/decide/update.ts';
import type { Origin } from '../../pool/events/events.ts';
import type { LocatedAllocation } from '../../pool/allocation/located-allocation.ts';
import { allocationAfter } from '../allocations/allocation-request.ts';
import type { Decision } from '../core/decision.ts';
import type { Scope } from '../core/scope.ts';
import { affectedOf } from './changes.ts';
import { type ChangeOptions, commitOnLatest } from './commit.ts';
import { type NamesChange, sharesNames } from './names.ts';
import { severalRealmsError } from '../core/realms.ts';
import { type Vm, vmHostFieldsOf, vmNotFoundError, type VmReference } from './vm.ts';
import type { VmOptions } from './options.ts';

interface NamingRequest extends VmReference {
  readonly names: NamesChange;
}

/**
 * Changes the aliases and the PTR name of a VM. Unlike a declaration, it needs no list of the VM's NICs, which an agent may be maintaining.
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

  #decide({ vmId, names }: NamingRequest, all: readonly LocatedAllocation[], origin: Origin): Decision<Vm> {
    const { finder, realms } = this.#options;
    if (all.length === 0) throw vmNotFoundError(vmId);
    if (realms.of(all).length > 1) throw severalRealmsError(vmId, all, 'declare it with all its NICs');
    if (all.every(({ allocation }) => allocation.attributes.floating))
      throw invalid(
        'vm_id',
        `${vmId} has only floating addresses, which have their own names: change those allocations`,
      );
    const { hostname } = vmHostFieldsOf(all);
    const updates = all.map(({ network, allocation }) => {
      const events = sharesNames(allocation.attributes, hostname)
        ? decideUpdate(network, allocation, { meta: names }, origin)
        : [];
      return { events, network, allocation: allocationAfter(allocation, events[0]) };
    });
    return { events: updates.flatMap(({ events }) => events), result: finder.assemble(vmId, updates) };
  }
}
