import { PoolError } from '../../../base/errors.ts';
import { decideUpdate } from '../../../core/pool/decide/update.ts';
import type { Origin } from '../../../core/pool/events/events.ts';
import { pausedLifetime } from '../../../core/pool/allocation/lifetime.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import { allocationAfter } from '../../../core/allocations/allocation-request.ts';
import type { Decision } from '../../../core/engine/commit/decision.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { affectedOf } from './changes.ts';
import { type ChangeOptions, commitOnLatest } from './commit.ts';
import { isOff, livingRivalOf } from './placement.ts';
import { severalRealmsError } from '../../../core/engine/scope/realms.ts';
import { hostedAddressesOf, placeOfVm, vmsAmong } from '../../../core/engine/scope/vm-identity.ts';
import { type Vm, vmHostFieldsOf, vmNotFoundError, type VmReference } from './vm.ts';
import type { VmOptions } from './options.ts';

interface Move extends VmReference {
  readonly host: string;
  /** Move the VM only if it is on this host. */
  readonly from: string | undefined;
  /** Moves the VM even from a living host. The caller guarantees that the guest runs on no other host. */
  readonly force: boolean;
}

interface Moved {
  readonly vm: Vm;
  /** The host that had the VM before the request. */
  readonly from: string | undefined;
  /** Lists the addresses with their former hosts, if they may have been several VMs. */
  readonly warnings: readonly string[];
}

/**
 * Assigns a VM to another host, and ends a pending migration. The VM keeps its addresses. If the former host is alive, the agent guard
 * holds them for that host.
 */
export class VmMoves {
  readonly #options: VmOptions;

  constructor(options: VmOptions) {
    this.#options = options;
  }

  /** @throws PoolError `allocation_not_found`, `ambiguous_vrf`, `host_mismatch`, `host_not_found` */
  move(scope: Scope, move: Move, options: ChangeOptions): Promise<Moved> {
    const { finder, transactions } = this.#options;
    const affected = () => {
      const all = finder.visible(scope, move);
      return { ...affectedOf(move.vmId, all, []), all };
    };
    return commitOnLatest(
      transactions,
      scope,
      affected,
      (origin, _, { all }) => this.#decide(move, all, origin),
      options,
    );
  }

  #decide(move: Move, all: readonly LocatedAllocation[], origin: Origin): Decision<Moved> {
    const { vmId, host, force } = move;
    if (all.length === 0) throw vmNotFoundError(vmId);
    const moving = this.#movingOf(move, all);
    const from = vmHostFieldsOf(moving).host;
    this.#checkTarget(move, from);
    if (!force) this.#refuseLiving(move, moving);
    const updates = all.map((located) => {
      const { network, allocation } = located;
      const change = { host, migrating_to: null, lifetime: pausedLifetime(allocation.attributes) };
      const events = moving.includes(located) ? decideUpdate(network, allocation, change, origin) : [];
      return { events, network, allocation: allocationAfter(allocation, events[0]) };
    });
    const vm = this.#options.finder.assemble(vmId, updates);
    return {
      events: updates.flatMap(({ events }) => events),
      movesPartOfVm: true,
      result: { vm, from, warnings: this.#joinWarningsOf(move, moving) },
    };
  }

  /**
   * Returns the allocations that get the new host: all fixed addresses, and the floating ones that name a host. Without `from`, this joins
   * the addresses of one realm that name different hosts.
   */
  #movingOf({ vmId, host, from }: Move, all: readonly LocatedAllocation[]): readonly LocatedAllocation[] {
    const vms = vmsAmong(this.#options.realms, all);
    if (from === undefined) {
      const isOneVm = vms.length === 1 || this.#options.realms.of(all).length === 1;
      if (!isOneVm) throw severalRealmsError(vmId, all, 'name its current host in from (--from)');
      return movableOf(all);
    }

    const on = (name: string) =>
      vms.filter((vm) => hostedAddressesOf(vm).some(({ allocation }) => allocation.attributes.host === name));
    // If the VM is not on the source host, look on the target host, where a repeated request finds it.
    const own = on(from).length > 0 ? on(from) : on(host);
    if (own.length > 0) return own.flatMap(movableOf);

    const current = vmHostFieldsOf(hostedAddressesOf(all)).host;
    const text = `Nothing was moved: ${vmId} is on ${current ?? 'no host'}, not on ${from}`;
    throw new PoolError('host_mismatch', text, { field: 'from', vm_id: vmId, host: current });
  }

  #joinWarningsOf({ vmId }: Move, moving: readonly LocatedAllocation[]): string[] {
    const vms = vmsAmong(this.#options.realms, moving);
    if (new Set(vms.flatMap((vm) => placeOfVm(vm)?.host ?? [])).size < 2) return [];

    const addresses = moving.map(
      ({ network, allocation }) => `${network.ipAt(allocation.offset)} (${allocation.attributes.host ?? 'no host'})`,
    );
    return [`This move joins addresses of ${vmId} from different hosts into one VM: ${addresses.join(', ')}`];
  }

  #checkTarget({ host, force }: Move, from: string | undefined): void {
    const { hosts } = this.#options;
    if (hosts.isDead(host)) {
      const text = `Host ${host} was declared dead: choose another host, or start its agent first`;
      throw new PoolError('host_mismatch', text, { field: 'host', host });
    }
    // Refuse an unregistered target host. The name is probably misspelled, and no agent would serve the VM there.
    if (force || from === undefined || !hosts.all.has(from) || hosts.all.has(host)) return;
    const text = `No agent has registered the host ${host}: check its name with ippool host list, or force the move`;
    throw new PoolError('host_not_found', text, { field: 'host', host });
  }

  #refuseLiving({ vmId, host: target }: Move, moving: readonly LocatedAllocation[]): void {
    const { hosts, roster } = this.#options;
    const host = livingRivalOf({ isDead: (name) => isOff(hosts, roster, name) }, moving, target);
    if (host === undefined) return;
    const text = moving.some(({ allocation }) => allocation.attributes.migrating_to !== undefined)
      ? `${vmId} is migrating, and may be running on host ${host}: wait until the migration has ended, or force the move if it does not run there`
      : `${vmId} may be running on host ${host}: stop it there and force the move (--force), or declare ${host} dead if it is off`;
    throw new PoolError('host_mismatch', text, { field: 'force', vm_id: vmId, host });
  }
}

/** Leaves out the floating addresses without a host, unless the VM has no others. */
function movableOf(vm: readonly LocatedAllocation[]): readonly LocatedAllocation[] {
  const movable = vm.filter(({ allocation: { attributes } }) => !attributes.floating || attributes.host !== undefined);
  return movable.length > 0 ? movable : vm;
}
