import type { Origin, Owner, PoolEvent } from '../../pool/events.ts';
import type { LocatedAllocation } from '../../pool/located-allocation.ts';
import type { DomainEvent } from '../../store/reducers.ts';
import { type Affected, ownerLockKey } from './inflight.ts';

export type { Affected };

/** What the caller of a transaction vouches for; see {@link ../holds/agent-guard.ts}. */
export interface Assurances {
  /** A host that has already stopped serving the addresses which the transaction takes from it. */
  readonly withdrawnOn?: string;
  /** The addresses that the transaction allocates are already in use, and the pool has lost them. */
  readonly isRecovery?: boolean;
}

/** The events of a transaction, and what its caller receives once they are durable. */
export interface Decision<T> {
  /** It is empty if nothing has to change. */
  readonly events: readonly PoolEvent[];
  /** Events of other families, which are stored in the same commit. */
  readonly also?: readonly DomainEvent[];
  /** The IDs of networks that an exclusive change concerns even if it has no events in them. */
  readonly concerns?: readonly string[] | undefined;
  /** The events pass the same checks as those of a real request, and are then dropped. */
  readonly isDryRun?: boolean | undefined;
  readonly assurances?: Assurances | undefined;
  readonly result: T;
}

/** Whether a decision has anything to commit. */
export function hasEvents({ events, also }: Decision<unknown>): boolean {
  return events.length > 0 || (also !== undefined && also.length > 0);
}

/** The events of all families, in the order in which they are stored. */
export function allEventsOf({ events, also }: Decision<unknown>): readonly DomainEvent[] {
  return also?.length ? [...events, ...also] : events;
}

/** Keeps the addresses of some events from the later parts of the same decision. */
export type Earmark = (events: readonly PoolEvent[]) => void;

/**
 * Makes a decision. It may be called several times, and only its last decision is committed.
 *
 * @param affected what was computed for the locks of this attempt
 */
export type Decide<T, A = undefined> = (origin: Origin, earmark: Earmark, affected: A) => Decision<T>;

/** As {@link Decide}, while a network or all networks are closed to other changes. */
export type DecideExclusive<T> = (origin: Origin, earmark: Earmark) => Decision<T> | Promise<Decision<T>>;

/** Locks the network and the owner of an allocation, and the owner that it will have. */
export function affectedBy(
  find: () => LocatedAllocation,
  nextOwner: (found: LocatedAllocation) => Owner = ({ allocation }) => allocation,
): () => Affected {
  return () => {
    const found = find();
    const { network, allocation } = found;
    const owners = [allocation, nextOwner(found)].flatMap((owner) => {
      return ownerLockKey(network, owner, allocation.offset) ?? [];
    });
    return { networks: [network], owners: [...new Set(owners)] };
  };
}
