import type { MissingVm } from '../../api/schemas/hosts.ts';
import type { KnownVm } from '../agent.ts';
import { Expiring } from '../hooks/expiring.ts';
import { HOOK } from './hook-calls.ts';

/** The default grace period of `ippool reconcile`. It begins again when the agent restarts. */
const GRACE_MINUTES = 10;

/** Decides about the domains that libvirt lacks although nobody saw their deletion, for example because a volume is not mounted. */
export class Missing {
  readonly #inGrace = new Expiring<true>(GRACE_MINUTES * 60_000);
  #seen: ReadonlySet<string> = new Set();
  readonly #bootId: string;

  constructor(bootId: string) {
    this.#bootId = bootId;
  }

  /**
   * @param missing all that are missing now
   * @param total how many VMs this host has, including these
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
   * Whether a missing domain needs no grace period. It was transient, so libvirt hides no definition or image of it, and either the
   * host has rebooted or an operator has deleted the VM.
   */
  hasEnded({ id, state, transientInBoot, images, vm, isReleased }: KnownVm): boolean {
    if (state !== 'stopped' || transientInBoot === undefined || images.length > 0 || vm.migrating_to !== null)
      return false;
    // In the first pass that misses a domain, the event of its save may still be on its way.
    return transientInBoot !== this.#bootId || (isReleased && this.#seen.has(id));
  }

  has(uuid: string): boolean {
    return this.#seen.has(uuid);
  }
}

function remedyFor({ id, images, isReleased }: KnownVm, isMost: boolean): string {
  // `ippool vm delete` would also delete a VM that a user has entered, or that runs on another host by the time someone reads this.
  const command = `on its host: ${HOOK} forget ${id}`;
  if (images.length > 0) return `It is kept because it has a saved guest or a snapshot. To release it, run ${command}`;
  if (isMost && !isReleased)
    return `It is kept because most domains of its host are missing. To release it, run ${command}`;
  return `It is released ${GRACE_MINUTES} minutes after it went missing. To release it now, run ${command}`;
}
