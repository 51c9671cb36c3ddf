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

  /**
   * @param missing all that are missing now
   * @param total how many VMs this host has, including these
   */
  judge(missing: readonly KnownVm[], total: number): { readonly due: string[]; readonly kept: MissingVm[] } {
    for (const { id } of missing) if (!this.#seen.has(id)) this.#inGrace.set(id, true);
    this.#seen = new Set(missing.map(({ id }) => id));
    const isMost = missing.length * 2 > total;
    const isDue = ({ id, images }: KnownVm) => !isMost && images.length === 0 && !this.#inGrace.get(id);
    return {
      due: missing.filter(isDue).map(({ id }) => id),
      kept: missing.filter((vm) => !isDue(vm)).map((vm) => ({ vm_id: vm.id, remedy: remedyFor(vm, isMost) })),
    };
  }

  has(uuid: string): boolean {
    return this.#seen.has(uuid);
  }
}

function remedyFor({ id, images, needsCheck }: KnownVm, isMost: boolean): string {
  // The agent would not confirm a release by the service while a guest may still have the addresses.
  const command = images.length > 0 || needsCheck ? `on its host: ${HOOK} forget ${id}` : `ippool vm delete ${id}`;
  if (images.length > 0) return `It is kept because it has a saved guest or a snapshot. To release it, run ${command}`;
  if (isMost) return `It is kept because most domains of its host are missing. To release it, run ${command}`;
  return `It is released ${GRACE_MINUTES} minutes after it went missing. To release it now, run ${command}`;
}
