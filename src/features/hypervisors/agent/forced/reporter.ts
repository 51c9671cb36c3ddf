import type { HostProblem } from '../../../../api/values/problem-details.ts';
import { type ForcedStartConflicts, MAX_LISTED } from '../../../../api/schemas/forced-starts.ts';
import type { HostsClient } from '../../../../client/hosts.ts';
import { shellWord } from '../../../../base/shell-quote.ts';
import type { Claims } from '../claims.ts';
import { addressesInUse, isProtected } from '../memory.ts';
import type { ServiceReconciler } from '../reconciler.ts';
import { type ForcedStart, isHome, type VmRecord } from '../record.ts';
import type { Records } from '../records.ts';
import { withForcedStartReported } from '../transitions.ts';
import type { UnservedNics } from '../unserved-nics.ts';

interface ForcedReporterOptions {
  readonly hosts: HostsClient;
  readonly host: string;
  readonly records: Records;
  readonly reconciler: ServiceReconciler;
  readonly unservedNics: UnservedNics;
  readonly claims: Claims;
  /** Milliseconds since 1970. */
  readonly now: () => number;
}

/**
 * Follows up on forced starts: claims each VM for this host (see ../claims.ts), reports the start to the service, and checks for conflicts
 * while the guest runs.
 */
export class ForcedReporter {
  readonly #options: ForcedReporterOptions;
  #problems: readonly HostProblem[] = [];

  constructor(options: ForcedReporterOptions) {
    this.#options = options;
  }

  /** The conflicts of the forced guests that still run, each with its remedy. */
  get problems(): readonly HostProblem[] {
    return this.#problems;
  }

  /** @throws ApiError, Unreachable, PoolError; the next call repeats what is left */
  async report(): Promise<void> {
    const { records } = this.#options;
    // Wait for the first comparison with the hypervisor. Before it, the running guests and their NICs are unknown.
    if (!records.areChecked) return;
    // A start stays in its record until the claim has been answered, so the claim outlives a restart of the agent.
    const unreported = records.all.filter(({ forcedStarts }) => forcedStarts);
    const answered = await Promise.all(unreported.map((record) => this.#claim(record)));
    // Check for conflicts before reporting the starts. The check writes nothing in the service, so it works even if a full store refuses
    // the report.
    const problems = await Promise.all(records.all.map((record) => this.#problemsOf(record)));
    this.#problems = problems.flat();
    for (const record of unreported.filter((_, index) => answered[index])) {
      for (const start of record.forcedStarts ?? []) await this.#record(record, start);
    }
  }

  async #claim(record: VmRecord): Promise<boolean> {
    const start = record.isForced ? record.forcedStarts?.at(-1) : undefined;
    return !start || this.#options.claims.claim(record, start.at);
  }

  async #problemsOf(record: VmRecord): Promise<HostProblem[]> {
    const { host } = this.#options;
    const { id, isForced, state, view, dhcp } = record;
    if (!isForced || state !== 'running') return [];
    const addresses = addressesInUse(record);
    if (isHome(view, host) && addresses.every((place) => isProtected(record, place))) return [];
    const { disputed, other_host } = await this.#send(record, { addresses, macs: dhcp.map(({ mac }) => mac) });
    const problemOf = (conflict: string): HostProblem => ({
      kind: 'vm',
      vm_id: id,
      text: `VM ${id} was started by force, but ${conflict}`,
    });

    const problems: HostProblem[] = disputed.map((ip) => {
      const text = `it may use ${ip}, which belongs to another owner (see ippool search ${ip}). Restart VM ${id} from the hypervisor, without any saved state`;
      return { ...problemOf(text), ip };
    });
    if (other_host !== null) {
      const move = `ippool vm move ${shellWord(id)} --to ${shellWord(host)} --force --from ${shellWord(other_host)}`;
      const text = `its addresses belong to host ${other_host}. If it runs there too, stop it on ${host}; otherwise run ${move}`;
      problems.push(problemOf(text));
    }
    return problems;
  }

  async #record(record: VmRecord, start: ForcedStart): Promise<void> {
    const { records, reconciler, now } = this.#options;
    // Wait until the record is saved, because the start could otherwise be reported again after a crash.
    if (!records.isSaved(record.id)) return;
    await this.#send(record, start, Math.max(0, now() - start.at) / 1000);
    await records.change(record.id, (current) => withForcedStartReported(current, start));
    // Reconcile, because the forced start may have stopped serving floating addresses that still belong to the VM.
    await reconciler.reconcile(record.id);
  }

  #send({ id, hostname }: VmRecord, guest: Omit<ForcedStart, 'at'>, age?: number): Promise<ForcedStartConflicts> {
    const { hosts, host, unservedNics } = this.#options;
    const unserved = unservedNics.all?.flatMap(({ vm_id, mac }) => (vm_id === id ? mac : [])) ?? [];
    return hosts.reportForcedStart(host, {
      vm_id: id,
      ...(hostname !== undefined && { hostname }),
      macs: [...new Set([...guest.macs, ...unserved])].slice(0, MAX_LISTED),
      addresses: guest.addresses.slice(0, MAX_LISTED),
      ...(age !== undefined && { age }),
    });
  }
}
