import type { MissingVm } from '../../../../api/schemas/hosts.ts';
import { MINUTE_MS } from '../../../../base/time-units.ts';
import type { KnownVm } from '../agent.ts';
import { Expiring } from '../hooks/expiring.ts';
import { HOOK } from './hook-calls.ts';

/**
 * How long a missing domain keeps its addresses; the same as the default of `ippool reconcile`. The period begins again when the agent
 * restarts.
 */
const GRACE_MINUTES = 10;

/** Decides when to release domains that are missing from libvirt without an observed deletion, as when a volume is not mounted. */
export class MissingDomains {
  readonly #inGrace = new Expiring<true>(GRACE_MINUTES * MINUTE_MS);
  #seen: ReadonlySet<string> = new Set();
  readonly #bootId: string;

  constructor(bootId: string) {
    this.#bootId = bootId;
  }

  /**
   * Divides the missing VMs into those that are due for release and those that are kept.
   *
   * @param missing all VMs that are missing now
   * @param total how many VMs this host has, including the missing ones
   */
  judge(missing: readonly KnownVm[], total: number): { readonly due: string[]; readonly kept: MissingVm[] } {
    for (const { id } of missing) if (!this.#seen.has(id)) this.#inGrace.set(id, true);
    const isMost = missing.length * 2 > total;
    const hasWaited = ({ id, images, isReleased }: KnownVm) =>
      (!isMost || isReleased) && images.length === 0 && !this.#inGrace.get(id);
    const due = new Set(missing.filter((vm) => this.hasEnded(vm) || hasWaited(vm)));
    this.#seen = new Set(missing.map(({ id }) => id));
    return {
      due: [...due].map(({ id }) => id),
      kept: missing.filter((vm) => !due.has(vm)).map((vm) => ({ vm_id: vm.id, remedy: remedyFor(vm, isMost) })),
    };
  }

  /**
   * Whether a missing domain can be released without a grace period. That requires that it was transient, so that libvirt cannot be hiding
   * a definition or an image of it, and that the host has rebooted or an operator has deleted the VM.
   */
  hasEnded({ id, state, transientInBoot, images, vm, isReleased }: KnownVm): boolean {
    if (state !== 'stopped' || transientInBoot === undefined || images.length > 0 || vm.migrating_to !== null) {
      return false;
    }
    // Within the same boot, wait for a second pass, because in the first, libvirt's event that the guest was saved may not have arrived
    // yet.
    return transientInBoot !== this.#bootId || (isReleased && this.#seen.has(id));
  }

  has(uuid: string): boolean {
    return this.#seen.has(uuid);
  }
}

function remedyFor({ id, images, isReleased }: KnownVm, isMost: boolean): string {
  // Do not recommend `ippool vm delete`: it would also delete a VM that a user has entered, or that has since moved to another host.
  const command = `on its host: ${HOOK} forget ${id}`;
  if (images.length > 0) return `It is kept because it has a saved guest or a snapshot. To release it, run ${command}`;
  if (isMost && !isReleased) {
    return `It is kept because most domains of its host are missing. To release it, run ${command}`;
  }
  return `It is released ${GRACE_MINUTES} minutes after it went missing. To release it now, run ${command}`;
}
