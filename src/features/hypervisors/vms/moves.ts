import { PoolError } from '../../../base/errors.ts';
import type { AttributesSpec } from '../../../core/pool/decide/update.ts';
import { pausedLifetime } from '../../../core/pool/allocation/lifetime.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import { livingRivalOf } from './placement.ts';
import { severalRealmsError } from '../../../core/engine/scope/realms.ts';
import { hostedAddressesOf, placeOfVm, vmsAmong } from '../../../core/engine/scope/vm-identity.ts';
import { vmHostFieldsOf } from './vm.ts';
import type { VmOptions } from './options.ts';

/**
 * Assigns a VM to another host, and ends a pending migration. The VM keeps its addresses. If the former host is alive, the agent guard
 * holds them for that host.
 */
export interface Move {
  readonly host: string;
  /** Move the VM only if it is on this host. */
  readonly from: string | undefined;
  /** Moves the VM even from a living host. The caller guarantees that the guest runs on no other host. */
  readonly force: boolean;
}

export interface PlannedMove {
  /** The allocations that get the new host. */
  readonly moving: readonly LocatedAllocation[];
  /** The host that had the VM before the request. */
  readonly from: string | undefined;
  /** Lists the addresses with their former hosts, if they may have been several VMs. */
  readonly warnings: readonly string[];
}

export function moveChangeOf({ host }: Move, { allocation }: LocatedAllocation): AttributesSpec {
  return { host, migrating_to: null, lifetime: pausedLifetime(allocation.attributes) };
}

/** Checks a move, and finds the allocations that it concerns. */
export class MovePlanner {
  readonly #options: VmOptions;

  constructor(options: VmOptions) {
    this.#options = options;
  }

  /** @throws PoolError `ambiguous_vrf`, `host_mismatch`, `host_not_found` */
  plan(vmId: string, move: Move, all: readonly LocatedAllocation[]): PlannedMove {
    const moving = this.#movingOf(vmId, move, all);
    const from = vmHostFieldsOf(moving).host;
    this.#checkTarget(move, from);
    if (!move.force) this.#refuseLiving(vmId, move, moving);
    return { moving, from, warnings: this.#joinWarningsOf(vmId, moving) };
  }

  /**
   * Returns the allocations that get the new host: all fixed addresses, and the floating ones that name a host. Without `from`, this joins
   * the addresses of one realm that name different hosts.
   */
  #movingOf(vmId: string, { host, from }: Move, all: readonly LocatedAllocation[]): readonly LocatedAllocation[] {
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

  #joinWarningsOf(vmId: string, moving: readonly LocatedAllocation[]): string[] {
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

  #refuseLiving(vmId: string, { host: target }: Move, moving: readonly LocatedAllocation[]): void {
    const host = livingRivalOf(this.#options, moving, target);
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
