import { allocationAfter } from '../../../core/allocations/allocation-request.ts';
import type { Decision, Earmark } from '../../../core/engine/commit/decision.ts';
import { severalRealmsError } from '../../../core/engine/scope/realms.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import { type AttributesSpec, decideUpdate } from '../../../core/pool/decide/update.ts';
import type { Origin, PoolEvent } from '../../../core/pool/events/events.ts';
import { affectedOf, type DeclarationResult } from './changes.ts';
import { commitOnLatest, decideIfExpected, type VmChangeOptions } from './commit.ts';
import { type Move, moveChangeOf, MovePlanner, type PlannedMove } from './moves.ts';
import { type Naming, namingChangesOf } from './naming.ts';
import { newAddressesOf, newMacsOf, type NicEdit, refusePartialMac } from './nic-edits.ts';
import type { VmOptions } from './options.ts';
import { refuseReplacementInMigration } from './placement.ts';
import type { Replaced, Replacer } from './replacer.ts';
import { vmNotFoundError, type VmReference } from './vm.ts';

/** Changes of a VM that keep its NICs and networks. What is undefined stays as it is. */
export interface VmEdit extends VmReference {
  readonly naming?: Naming | undefined;
  readonly move?: Move | undefined;
  readonly nics?: readonly NicEdit[] | undefined;
}

interface Edited extends DeclarationResult {
  readonly move: PlannedMove | undefined;
}

/**
 * Changes the names, the host, the MACs, and the addresses of a VM, all in one commit. A declaration could do that too, but it would also
 * name the NICs and mark them as declared, although a hook or an agent may be maintaining them.
 */
export class VmEdits {
  readonly #options: VmOptions;
  readonly #replacer: Replacer;
  readonly #planner: MovePlanner;

  constructor(options: VmOptions, replacer: Replacer) {
    this.#options = options;
    this.#replacer = replacer;
    this.#planner = new MovePlanner(options);
  }

  /** @throws PoolError `allocation_not_found`, `ambiguous_vrf`, `mac_taken`, and as {@link MovePlanner.plan} and {@link Replacer.decide} */
  async edit(scope: Scope, edit: VmEdit, options: VmChangeOptions): Promise<Edited> {
    const { finder, realms, transactions, counters } = this.#options;
    const { vmId } = edit;
    const affected = () => {
      const all = finder.visible(scope, edit);
      return { ...affectedOf(vmId, all, []), all };
    };

    const decide = (origin: Origin, _earmark: Earmark, { all }: ReturnType<typeof affected>) => {
      if (all.length === 0) throw vmNotFoundError(vmId);
      // A caller that lists the allocations has confirmed that they are one VM.
      if (edit.naming && !options.precondition && realms.of(all).length > 1) {
        throw severalRealmsError(vmId, all, 'declare it with all its NICs');
      }
      const current = () => finder.assemble(vmId, all);
      return decideIfExpected(options, current, () => this.#decide(scope, edit, all, origin));
    };

    const result = await commitOnLatest(transactions, scope, affected, decide, options);
    if (!options.dryRun) counters.allocated(result.declared);
    return result;
  }

  #decide(
    scope: Scope,
    { vmId, naming, move, nics = [] }: VmEdit,
    all: readonly LocatedAllocation[],
    origin: Origin,
  ): Decision<Edited> {
    const { finder, realms } = this.#options;
    const before = finder.assemble(vmId, all);
    const names = naming && namingChangesOf(this.#options, before, all, naming);
    const planned = move && this.#planner.plan(vmId, move, all);
    const macs = newMacsOf(before, all, nics);
    const addresses = newAddressesOf(realms, before, all, nics);

    const own = realms.of([...addresses.keys()]);
    const siblings = all.filter(({ network }) => own.includes(realms.keyOf(network)));
    refuseReplacementInMigration({ vmId }, siblings);

    const events: PoolEvent[] = [];
    const replaced: Replaced[] = [];
    const after = all.map((located) => {
      const { network, allocation } = located;
      const change: AttributesSpec = {
        ...names?.get(located),
        ...(move && planned?.moving.includes(located) && moveChangeOf(move, located)),
        mac: macs.get(located),
      };

      const address = addresses.get(located);
      if (!address) {
        const update = decideUpdate(network, allocation, change, origin);
        events.push(...update);
        return { network, allocation: allocationAfter(allocation, update[0]) };
      }

      const replacement = this.#replacer.decide(scope, { ...address, old: located, network, change }, origin);
      if (change.mac === undefined) refusePartialMac(replacement, siblings, address.field);
      replaced.push(replacement);
      events.push(...replacement.events);
      return replacement.allocated;
    });

    const declared = replaced.map(({ allocated }) => allocated);
    const released = replaced.map((each) => each.released);
    const vm = finder.assemble(vmId, after);
    return {
      events,
      movesPartOfVm: move !== undefined,
      result: { before, vm, created: false, declared, released, move: planned },
    };
  }
}
