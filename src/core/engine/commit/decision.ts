import type { Origin, Owner, PoolEvent } from '../../pool/events/events.ts';
import type { LocatedAllocation } from '../../pool/allocation/located-allocation.ts';
import type { DomainEvent } from '../../store/reducers.ts';
import { type Affected, ownerLockKey } from './inflight.ts';

export type { Affected };

/** The guarantees that the caller of a transaction gives to the quotas and to features/hypervisors/holds/agent-guard.ts. */
export interface Assurances {
  /**
   * A host that gets no new hold, because it has already stopped serving any address that the transaction takes from it. If this is set,
   * the guard also lets the transaction add and remove holds itself.
   */
  readonly withdrawnOn?: string;
  /** The transaction restores allocations that the pool has lost, so their addresses are already in use. */
  readonly isRecovery?: boolean;
}

/** The events of a transaction, and what its caller receives once they are durable. */
export interface Decision<T> {
  /** The events of the pool; empty if nothing has to change in the pool. */
  readonly events: readonly PoolEvent[];
  /** Events of other state than the pool, which are stored in the same commit. */
  readonly also?: readonly DomainEvent[];
  /** The allocations that the caller is told it has, so that no earlier release frees them. Those that the events create may be omitted. */
  readonly confirmed?: readonly LocatedAllocation[] | undefined;
  /** The key of the CNI attachment or OVN workload for which they are confirmed. Several workloads may share an address. */
  readonly workload?: string | undefined;
  /** Set by a background job. Its allocations do not show that a VM still exists, so an earlier release may free them. */
  readonly isUnrequested?: boolean | undefined;
  /** The IDs of networks that `commitExclusive` passes to `onCommit` even if the decision has no events in them. */
  readonly concerns?: readonly string[] | undefined;
  /** If true, the events pass the same checks as those of a real request, and are then dropped. */
  readonly isDryRun?: boolean | undefined;
  readonly assurances?: Assurances | undefined;
  /** Set if the caller has chosen the addresses that change their host, so that no others follow; see ../scope/vm-host.ts. */
  readonly movesPartOfVm?: boolean | undefined;
  /** Set if the caller has said that its VM is the one that another host has started, and no namesake. */
  readonly takesOver?: boolean | undefined;
  readonly result: T;
}

/** Whether a decision has anything to commit. */
export function hasEvents({ events, also }: Decision<unknown>): boolean {
  return events.length > 0 || (also !== undefined && also.length > 0);
}

/** Returns the events of the pool followed by the other events, which is the order in which they are stored. */
export function allEventsOf({ events, also }: Decision<unknown>): readonly DomainEvent[] {
  return also?.length ? [...events, ...also] : events;
}

/** Earmarks the addresses that these events allocate, so that later parts of the same decision do not choose them. */
export type Earmark = (events: readonly PoolEvent[]) => void;

/**
 * Makes a decision. It may be called several times, and only its last decision is committed.
 *
 * @param affected the value that the transaction's `affected` callback returned for this attempt
 */
export type Decide<T, A = undefined> = (origin: Origin, earmark: Earmark, affected: A) => Decision<T>;

/** As {@link Decide}, while a network or all networks are closed to other changes. */
export type DecideExclusive<T> = (origin: Origin, earmark: Earmark) => Decision<T> | Promise<Decision<T>>;

/** Locks the networks and the owners of these allocations. @param nextOwner the future owner of the first allocation */
export function affectedByAll(all: readonly LocatedAllocation[], nextOwner?: Owner): Affected {
  const [first] = all;
  const owners = all.map(({ network, allocation }) => ownerLockKey(network, allocation, allocation.offset));
  if (first && nextOwner) owners.push(ownerLockKey(first.network, nextOwner, first.allocation.offset));
  return {
    networks: [...new Set(all.map(({ network }) => network))],
    owners: [...new Set(owners)].filter((key) => key !== undefined),
  };
}
