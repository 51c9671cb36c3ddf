/*
 * On a site without agents, each host sends a list of its VMs every minute, and reclaim.ts releases the addresses of the VMs that it lacks.
 * `HostLists` makes the other use of these lists. It brings back the addresses that the pool has lost (list-repair.ts), unless their VMs
 * have given them up (ended-addresses.ts). It also remembers the lists (latest-lists.ts), to protect a VM that runs on another host than
 * the recorded one, and to raise an alarm for an address that two VMs have (list-conflict.ts).
 */

import { TimeSlicer } from '../../base/timing/time-slicer.ts';
import type { Core } from '../engine/core.ts';
import type { Scope } from '../engine/scope.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import { canonicalHost } from '../pool/owner/normalize.ts';
import { foldVm } from '../pool/owner/uuid.ts';
import { LatestLists, type ReceivedList } from './latest-lists.ts';
import { conflictOf, type ListConflict } from './list-conflict.ts';
import type { ClaimedAddress, ListRepair, RepairRequest, Repairs } from './list-repair.ts';
import type { ListedAddress, ListSurvey } from './vm-list.ts';

interface VmAtAddress {
  readonly vm_id: string;
  readonly ip: string;
}

/** How a complete list differs from the pool, under the names of the API. */
export interface ListFindings {
  readonly restored: VmAtAddress[];
  readonly not_restored: (VmAtAddress & { readonly code: string; readonly reason: string })[];
  readonly conflicts: ListConflict[];
  readonly without_address: string[];
}

export interface ListLog {
  repaired(facts: object, message: string): void;
  warn(facts: object, message: string): void;
}

/** The maximum number of conflicts that one list logs, and that `ippool status` shows. */
const MAX_CONFLICTS = 20;
/** The cost of describing an entry; see {@link TimeSlicer.isDue}. */
const DESCRIBE = 20;
/** The log names both parties of a conflict, whoever has sent the list. */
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

  /** @throws PoolError as {@link ListRepair.run} */
  async repair(scope: Scope, request: RepairRequest): Promise<Repairs> {
    const repairs = await this.#repair.run(scope, request);
    const { host, dryRun } = request;
    await new TimeSlicer().each(dryRun ? [] : repairs.restored, ({ owner: { vm_id }, ip }) =>
      this.#log?.repaired({ vm_id, ip, host }, `Brought back ${ip} for ${vm_id}, as listed by ${host}`),
    );
    return repairs;
  }

  /** Makes a list the latest of its host, and logs the conflicts that the previous one did not have. */
  async remember(received: Omit<ReceivedList, 'at'>): Promise<void> {
    const { host, repairs } = received;
    const previous = this.#latest.replace({ ...received, at: this.#core.now() });
    const keyOf = ({ address: { owner, ip } }: ClaimedAddress) => `${owner.vm_id} ${ip}`;
    const [known, slicer] = [new Set<string>(), new TimeSlicer()];
    await slicer.each(previous?.repairs.claimed ?? [], (claimed) => known.add(keyOf(claimed)));
    const added = await slicer.filter(repairs.claimed, (claimed) => !known.has(keyOf(claimed)));
    for (const claimed of added.slice(0, MAX_CONFLICTS)) {
      const conflict = conflictOf(this.#core.visibility, OPERATOR, host, claimed);
      if (!conflict) continue;
      const { problem, remedy, ...facts } = conflict;
      this.#log?.warn({ ...facts, host }, `Address conflict: ${problem}. ${remedy}`);
    }
    if (added.length > MAX_CONFLICTS)
      this.#log?.warn({ host }, `${host} lists ${added.length - MAX_CONFLICTS} more addresses of other owners`);
  }

  /** For each list that has not come from one of these hosts, returns a test of whether it names the VM of an allocation. */
  otherThan(hosts: ReadonlySet<string> | undefined): ((located: LocatedAllocation) => boolean)[] {
    const { visibility } = this.#core;
    const others = this.#latest.all.filter(({ host, isForeign }) => isForeign || !hosts?.has(host));
    // The same ID in another tenant's network, or in another VRF, may be another VM.
    return others.map(({ list, scope, vrf }) => ({ network, allocation }) => {
      return list.has(allocation) && (vrf ?? network.vrf) === network.vrf && visibility.canSee(scope, network);
    });
  }

  /**
   * Gives the addresses that a clean-up has just freed to the VMs that are listed with them, with the rights of those lists. Until their
   * hosts send the next ones, a new VM could otherwise get such an address.
   *
   * @param cleanUp the request that has freed them
   */
  async repairFreed({ requestId }: Scope): Promise<void> {
    for (const { scope, host, repairs, isDryRun } of this.#latest.all) {
      const isFreed = (claimed: ClaimedAddress) => !conflictOf(this.#core.visibility, scope, host, claimed);
      const freed = new Set(isDryRun ? [] : await new TimeSlicer().filter(repairs.claimed, isFreed, DESCRIBE));
      if (freed.size === 0) continue;
      const addresses = [...freed].map(({ address, network }) => ({ ...address, networkId: network }));
      const { restored, refused, claimed } = await this.repair(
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
    const [found, slicer] = [new Map<string, ListConflict>(), new TimeSlicer(scope.isAbandoned)];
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
    const view = ({ owner: { vm_id }, ip }: ListedAddress) => ({ vm_id, ip });
    const conflicts: ListConflict[] = [];
    const describe = (each: ClaimedAddress) => {
      const conflict = conflictOf(this.#core.visibility, scope, host, each);
      if (conflict) conflicts.push(conflict);
    };
    await slicer.each(claimed, describe, DESCRIBE);
    const isBack = new Set(restored.map(({ owner }) => foldVm(owner.vm_id)));
    return {
      restored: restored.map(view),
      not_restored: refused.map(({ address, code, reason }) => ({ ...view(address), code, reason })),
      conflicts,
      without_address: await slicer.filter(
        unknown,
        (id) => !isBack.has(foldVm(id)) && !hostNames.has(canonicalHost(id)),
      ),
    };
  }
}
