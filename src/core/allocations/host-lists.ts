/*
 * On a site without agents, each host sends a list of its VMs every minute, and reclaim.ts releases the addresses of the VMs that it lacks.
 * `HostLists` makes the other use of these lists. It brings back the addresses that the pool has lost (list-repair.ts), unless their VMs
 * have given them up (ended-addresses.ts). It also remembers the lists (latest-lists.ts), to protect a VM that runs on another host than
 * the recorded one, and to raise an alarm for an address that two VMs have (list-conflict.ts).
 */

import { TimeSlicer } from '../../base/timing/time-slicer.ts';
import type { Core } from '../engine/core.ts';
import type { Scope } from '../engine/scope/scope.ts';
import type { Network } from '../pool/network/network.ts';
import { canonicalHost } from '../pool/owner/normalize.ts';
import { foldVm } from '../../base/uuid.ts';
import { LatestLists, type ListSender } from './latest-lists.ts';
import { conflictOf, type ListConflict } from './list-conflict.ts';
import type { ClaimedAddress, ListRepair, RepairRequest, Repairs, VmAtAddress } from './list-repair.ts';
import type { ListSurvey, LiveVms } from './vm-list.ts';

/** How a complete list differs from the pool, under the names of the API. */
export interface ListFindings {
  readonly restored: VmAtAddress[];
  readonly not_restored: Repairs['refused'];
  readonly conflicts: ListConflict[];
  readonly without_address: string[];
}

export interface ListLog {
  repaired(facts: object, message: string): void;
  warn(facts: object, message: string): void;
}

/** The maximum number of problems of a kind that one list logs, and of conflicts that `ippool status` shows. */
const MAX_CONFLICTS = 20;
/** The cost of describing an entry; see {@link TimeSlicer.isDue}. */
const DESCRIBE = 20;
/** The log names both parties of a conflict, even if the sender of the list may not see both. */
const OPERATOR: Scope = { actor: '', requestId: '' };

export class HostLists {
  readonly #core: Core;
  readonly #repair: ListRepair;
  readonly #latest: LatestLists;
  readonly #log: ListLog | undefined;

  constructor(core: Core, repair: ListRepair, log: ListLog | undefined) {
    this.#core = core;
    this.#repair = repair;
    this.#latest = new LatestLists(core.now);
    this.#log = log;
  }

  /**
   * Repairs what a list shows to be lost, and makes it the latest of its sender.
   *
   * @throws PoolError as {@link ListRepair.run}
   */
  async receive(sender: ListSender, list: LiveVms, request: RepairRequest): Promise<Repairs> {
    const previous = this.#latest.of(sender)?.repairs;
    const repairs = await this.#restore(sender.scope, { ...request, previous });
    this.#latest.add({ ...sender, list, repairs, runsOn: request.host });
    await this.#logProblems(sender.host, repairs, previous);
    return repairs;
  }

  async #restore(scope: Scope, request: RepairRequest): Promise<Repairs> {
    const repairs = await this.#repair.run(scope, request);
    const { host, dryRun } = request;
    await new TimeSlicer().each(dryRun ? [] : repairs.restored, ({ vm_id, ip }) =>
      this.#log?.repaired({ vm_id, ip, host }, `Brought back ${ip} for ${vm_id} on ${host}`),
    );
    return repairs;
  }

  /** Logs the first of the problems that the previous list did not have. */
  async #logProblems(host: string, { claimed, refused }: Repairs, previous: Repairs | undefined): Promise<void> {
    const slicer = new TimeSlicer();
    const added = async <T>(all: readonly T[], before: readonly T[] = [], keyOf: (one: T) => string) => {
      const known = new Set<string>();
      await slicer.each(before, (one) => known.add(keyOf(one)));
      return (await slicer.filter(all, (one) => !known.has(keyOf(one)))).slice(0, MAX_CONFLICTS);
    };
    for (const each of await added(
      claimed,
      previous?.claimed,
      ({ address }) => `${address.owner.vm_id} ${address.ip}`,
    )) {
      const conflict = conflictOf(this.#core.visibility, OPERATOR, host, each);
      if (!conflict) continue;
      const { problem, remedy, ...facts } = conflict;
      this.#log?.warn({ ...facts, host }, `Address conflict: ${problem}. ${remedy}`);
    }
    for (const { reason, ...facts } of await added(refused, previous?.refused, ({ vm_id, ip }) => `${vm_id} ${ip}`)) {
      this.#log?.warn({ ...facts, host }, `Cannot bring back ${facts.ip} for ${facts.vm_id}: ${reason}`);
    }
  }

  /** Returns the lists that have not come from one of these hosts, each with a test of whether it speaks for the VMs of a network. */
  otherThan(hosts: ReadonlySet<string> | undefined): { list: LiveVms; covers: (network: Network) => boolean }[] {
    const { visibility } = this.#core;
    const others = this.#latest.all.filter(({ host, isForeign }) => isForeign || !hosts?.has(host));
    // The same ID in another tenant's network, or in another VRF, may be another VM.
    return others.map(({ list, scope, vrf }) => ({
      list,
      covers: (network) => (vrf ?? network.vrf) === network.vrf && visibility.canSee(scope, network),
    }));
  }

  /**
   * Gives the addresses that a clean-up has just freed to the VMs that are listed with them, with the rights of those lists. Until their
   * hosts send the next ones, a new VM could otherwise get such an address.
   *
   * @param cleanUp the request that has freed them
   */
  async repairFreed({ requestId }: Scope): Promise<void> {
    for (const { scope, runsOn: host, repairs, isDryRun } of this.#latest.all) {
      const isFreed = (claimed: ClaimedAddress) => !conflictOf(this.#core.visibility, scope, host, claimed);
      const freed = new Set(isDryRun ? [] : await new TimeSlicer().filter(repairs.claimed, isFreed, DESCRIBE));
      if (freed.size === 0) continue;
      const addresses = [...freed].map(({ address, network }) => ({ ...address, networkId: network }));
      const { restored, refused, claimed } = await this.#restore(
        { ...scope, requestId },
        { host, addresses, dryRun: false },
      );
      repairs.claimed = repairs.claimed.filter((each) => !freed.has(each)).concat(claimed);
      repairs.restored = repairs.restored.concat(restored);
      repairs.refused = repairs.refused.concat(refused);
    }
  }

  /** Returns the first of the conflicts that the latest lists have shown, and that still last. */
  async conflicts(scope: Scope): Promise<ListConflict[]> {
    const found = new Map<string, ListConflict>();
    const slicer = new TimeSlicer(scope.isAbandoned);
    for (const { host, repairs } of this.#latest.all) {
      for (const claimed of repairs.claimed) {
        const conflict = conflictOf(this.#core.visibility, scope, host, claimed);
        if (conflict && found.set(conflict.problem, conflict).size === MAX_CONFLICTS) return [...found.values()];
        if (slicer.isDue(DESCRIBE)) await slicer.pause();
      }
    }
    return [...found.values()];
  }

  /** @param hostNames the words of the list that are host names of VMs */
  async findings(
    scope: Scope,
    host: string,
    { unknown }: ListSurvey,
    hostNames: ReadonlySet<string>,
    { restored, refused, claimed }: Repairs,
  ): Promise<ListFindings> {
    const slicer = new TimeSlicer();
    const conflicts: ListConflict[] = [];
    const describe = (each: ClaimedAddress) => {
      const conflict = conflictOf(this.#core.visibility, scope, host, each);
      if (conflict) conflicts.push(conflict);
    };
    await slicer.each(claimed, describe, DESCRIBE);
    const isBack = new Set(restored.map(({ vm_id }) => foldVm(vm_id)));
    return {
      restored,
      not_restored: refused,
      conflicts,
      without_address: await slicer.filter(
        unknown,
        (id) => !isBack.has(foldVm(id)) && !hostNames.has(canonicalHost(id)),
      ),
    };
  }
}
