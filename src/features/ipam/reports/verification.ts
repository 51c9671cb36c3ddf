import { type FindingSubject, subjectOf } from '../../checks/finding.ts';
import type { Allocation } from '../../../core/pool/allocation/allocation.ts';
import { disputesIn } from '../../../core/pool/reservation/disputes.ts';
import { checkConsistency } from '../../../core/pool/rules/consistency.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { networkStatusOf } from '../../../core/pool/network/network-status.ts';
import { isSameVm } from '../../../core/pool/owner/normalize.ts';
import type { WithRemedy } from '../../../base/remedy.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import { isForNobody } from '../../../core/pool/reservation/reservation.ts';
import { DAY_MS } from '../../../base/time-units.ts';
import { isLimited, type Scope } from '../../../core/engine/scope/scope.ts';
import type { Core } from '../../../core/engine/core.ts';

/** The kinds of conflict and their severities: the kinds of DotMac's audit, plus kinds that concern ippool's state in memory. */
export const CONFLICT_SEVERITIES = {
  duplicate_allocation: 'high',
  replica_mismatch: 'high',
  history_mismatch: 'high',
  lost_address: 'medium',
  allocation_in_inactive_network: 'medium',
  overdue_lease: 'medium',
  long_running_reservation: 'low',
} as const;
export type ConflictKind = keyof typeof CONFLICT_SEVERITIES;

export interface FoundConflict extends WithRemedy {
  readonly kind: ConflictKind;
  readonly severity: (typeof CONFLICT_SEVERITIES)[ConflictKind];
  /** Undefined if the conflict concerns the whole service. */
  readonly object: FindingSubject | undefined;
  readonly problem: string;
}

/** The numbers of other nodes whose checksum matches or differs from this node's checksum. */
export interface Replicas {
  readonly same: number;
  readonly different: number;
}

export interface VerifiedPool {
  /** At most {@link MAX_CONFLICTS} of each kind. */
  readonly conflicts: readonly FoundConflict[];
  /** The total number of conflicts, including conflicts that are not listed. */
  readonly count: number;
  readonly bySeverity: Readonly<Record<FoundConflict['severity'], number>>;
  readonly networks: number;
  readonly allocations: number;
  /** Allocations that were compared with the history. */
  readonly compared: number;
  /** Undefined on a single node, and for a caller with a limited scope. */
  readonly replicas: Replicas | undefined;
}

const MAX_CONFLICTS = 100;
/** The maximum number of allocations per network to compare with the history. Each takes up to 20 ms in an uncompacted journal. */
const SAMPLES = 10;
/** No more networks are sampled once this many allocations have been compared in total. */
const MAX_SAMPLES = 100;
/**
 * An expired lease is reported as overdue after this many milliseconds. Normally it is released within a second, or as soon as changes can
 * be stored.
 */
const OVERDUE_MS = 60_000;
const STEP = 8;

/** Cross-checks the state of a running service for inconsistencies. It works in slices, between which requests are served. */
export class Verification {
  readonly #core: Core;
  readonly #replicas: (() => Replicas) | undefined;

  constructor(core: Core, replicas: (() => Replicas) | undefined) {
    this.#core = core;
    this.#replicas = replicas;
  }

  async run(scope: Scope): Promise<VerifiedPool> {
    const { transactions, visibility } = this.#core;
    const slicer = new TimeSlicer(scope.isAbandoned);
    await slicer.pause();
    transactions.local();
    const view = await slicer.run(visibility.view(scope, (network) => ({ network, count: network.count })));

    const found = new Map<ConflictKind, FoundConflict[]>();
    const bySeverity = { high: 0, medium: 0, low: 0 };
    const add: Add = (kind, object, problem, remedy) => {
      bySeverity[CONFLICT_SEVERITIES[kind]]++;
      const known = found.getOrInsert(kind, []);
      if (known.length < MAX_CONFLICTS) {
        known.push({
          kind,
          severity: CONFLICT_SEVERITIES[kind],
          object,
          problem: `${object?.at ?? 'This node'} ${problem}`,
          remedy,
        });
      }
    };

    let networks = 0;
    let allocations = 0;
    let compared = 0;
    for (const { network, count } of view) {
      networks++;
      allocations += count;

      // Release expired leases before reporting them as overdue, because a server that has just started may not have done so yet.
      if (this.#hasOverdueLease(network)) await transactions.settle(network);
      this.#checkNetwork(network, add);
      for (const each of checkConsistency(network)) {
        if (each) {
          add(each.kind === 'lost' ? 'lost_address' : 'duplicate_allocation', spanOf(network, each), each.problem);
        }
        if (slicer.isDue(STEP)) await slicer.pause();
      }

      if (compared < MAX_SAMPLES) compared += await this.#compare(network, add, slicer);
      if (slicer.isDue(STEP)) await slicer.pause();
    }

    const replicas = isLimited(scope) ? undefined : this.#replicas?.();
    if (replicas && replicas.different > 0) {
      add('replica_mismatch', undefined, `has another checksum than ${replicas.different} of the other nodes`);
    }

    const conflicts = [...found.values()].flat();
    const count = bySeverity.high + bySeverity.medium + bySeverity.low;
    return { conflicts, count, bySeverity, networks, allocations, compared, replicas };
  }

  #hasOverdueLease({ leases }: Network): boolean {
    return (leases.next ?? Infinity) < this.#core.transactions.now() - OVERDUE_MS;
  }

  #checkNetwork(network: Network, add: Add): void {
    const now = this.#core.transactions.now();
    const status = networkStatusOf(network.settings);
    if (status !== 'active' && network.count > 0) {
      add('allocation_in_inactive_network', subjectOf(network), `is ${status} and has ${network.count} allocations`);
    }
    const { next = Infinity } = network.leases;
    if (this.#hasOverdueLease(network)) {
      add('overdue_lease', subjectOf(network), `has a lease that expired at ${new Date(next).toISOString()}`);
    }
    for (const dispute of disputesIn(network)) {
      add('duplicate_allocation', spanOf(network, dispute), dispute.problem, dispute.remedy);
    }
    for (const reservation of network.reservations.values()) {
      const { id, kind, first, last, expires_at, created_at } = reservation;
      const isPermanent = kind === 'host' || kind === 'former_end' || isForNobody(reservation);
      if (expires_at !== undefined || isPermanent || now - created_at < DAY_MS) continue;
      const object = { ...spanOf(network, { first, last }), kind: 'reservation', id } as const;
      add('long_running_reservation', object, 'has been reserved for more than a day, without an end');
    }
  }

  /** Compares a sample of allocations with the latest history events for their addresses. @returns the number of allocations compared */
  async #compare(network: Network, add: Add, slicer: TimeSlicer): Promise<number> {
    const every = Math.max(1, Math.floor(network.count / SAMPLES));
    let place = 0;
    let compared = 0;
    for (const allocation of network.allocations()) {
      if (place++ % every === 0 && compared < SAMPLES) {
        compared++;
        const problem = await this.#contradiction(network, allocation);
        if (problem !== undefined) {
          add('history_mismatch', spanOf(network, { first: allocation.offset, last: allocation.last }), problem);
        }
      }
      if (slicer.isDue(STEP)) await slicer.pause();
    }
    return compared;
  }

  async #contradiction(network: Network, { offset, allocated_at, vm_id }: Allocation): Promise<string | undefined> {
    const types = ['ip_allocated', 'ip_released', 'ip_adopted'];
    const { id } = network; // the history then skips the records of other networks
    for await (const { event } of this.#core.history.search({ ip: network.ipAt(offset), network: id, types })) {
      // A network that was split, merged, or moved keeps outdated allocations for a while.
      const now = this.#core.transactions.local().find(id) === network ? network.byOffset(offset) : undefined;
      const isSame = now?.allocated_at === allocated_at && isSameVm(now.vm_id, vm_id);
      // An event from before the network's last update may concern a different network.
      if (!isSame || (event.at ?? 0) <= Math.max(network.updated_at, allocated_at - 1)) return undefined;
      if (event.type === 'ip_released') return `is allocated to ${vm_id}, but was released according to the history`;
      return isSameVm(event.vm_id ?? '', vm_id)
        ? undefined
        : `is allocated to ${vm_id}, but to ${event.vm_id ?? ''} in the history`;
    }
    return undefined; // the allocation is older than the history
  }
}

type Add = (kind: ConflictKind, object: FindingSubject | undefined, problem: string, remedy?: string) => void;

function spanOf(network: Network, { first, last }: { readonly first: bigint; readonly last: bigint }): FindingSubject {
  const at = first === last ? network.ipAt(first) : `${network.ipAt(first)}-${network.ipAt(last)}`;
  return { kind: 'network', id: network.id, vrf: network.vrf, at };
}
