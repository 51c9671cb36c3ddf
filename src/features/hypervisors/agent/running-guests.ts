/*
 * If two hosts compete for a VM, the host that runs its guest wins, and epochs only break ties. "Running" means that the hypervisor has
 * confirmed the guest to this process, because a record may say `running` after a power failure, or for a start that has failed.
 *
 *     after a restore        the reconciler registers the guest with a higher epoch than any host without a guest remembers
 *     without the service    a guest that was forced, or that has seen a restore since, claims its VM once; see claims.ts
 */
import { foldVm } from '../../../base/uuid.ts';
import type { VmRecord } from './record.ts';
import type { LocalVm } from './local-vm.ts';

interface Guest {
  /** Undefined until the hypervisor has confirmed the guest. */
  readonly confirmed?: LocalVm;
  /** When the guest started, if it did so without the service; milliseconds since 1970. */
  readonly startedAt?: number | undefined;
  /** Identifies, by its time, the last restore of a backup for which the guest has been compared with the pool. */
  registeredAfter?: string | undefined;
  /** Whether the guest may still need to claim its VM, because the restored pool may place the VM on another host. */
  mayClaim?: boolean;
}

/** What this process knows about the current guest of each VM. */
export class RunningGuests {
  readonly #guests = new Map<string, Guest>();

  /** @param at milliseconds since 1970; undefined if the service has allowed the start */
  started(id: string, at: number | undefined): void {
    this.#guests.set(foldVm(id), { startedAt: at });
  }

  /** @param running some or all of the guests that the hypervisor runs @param exists whether it still has a VM */
  update(running: readonly LocalVm[], exists: (id: string) => boolean): void {
    for (const [id, { confirmed }] of this.#guests) if (confirmed && !exists(confirmed.id)) this.#guests.delete(id);
    for (const vm of running) this.#guests.set(foldVm(vm.id), { ...this.#guests.get(foldVm(vm.id)), confirmed: vm });
  }

  stopped(id: string): void {
    this.#guests.delete(foldVm(id));
  }

  /** Returns the guest as the hypervisor has reported it, if it runs. */
  confirmed({ id, state }: VmRecord): LocalVm | undefined {
    return state === 'running' ? this.#guests.get(id)?.confirmed : undefined;
  }

  /** Whether a guest runs, and has not been compared with the pool since a restore. */
  isUnregistered(record: VmRecord, restoredAt: string | undefined): boolean {
    if (restoredAt === undefined || !this.confirmed(record)) return false;
    return this.#guests.get(record.id)?.registeredAfter !== restoredAt;
  }

  registered(id: string, restoredAt: string | undefined): void {
    const guest = this.#guests.get(id);
    if (guest) Object.assign(guest, { registeredAfter: restoredAt, mayClaim: true });
  }

  /**
   * Returns the start time of a guest that started without the service and may need to claim its VM after a restore; otherwise undefined.
   */
  claimOf(id: string): number | undefined {
    const guest = this.#guests.get(id);
    return guest?.mayClaim ? guest.startedAt : undefined;
  }

  endClaim(id: string): void {
    const guest = this.#guests.get(id);
    if (guest) guest.mayClaim = false;
  }
}
