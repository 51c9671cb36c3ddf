import { finish, type Steps } from '../../collections/steps.ts';
import { PoolError } from '../../errors.ts';
import type { AddressSpace } from '../../pool/address-space.ts';
import { allocationAt } from '../../pool/event-records.ts';
import type { Origin, Owner, PoolEvent } from '../../pool/events.ts';
import type { DomainEvent } from '../../store/reducers.ts';
import type { Network } from '../../pool/network.ts';
import { type Exclusive, ownerLockKey, type LockKey, type Reserved } from './inflight.ts';
import type { LocatedAllocation } from '../../pool/located-allocation.ts';

/** What a transaction changes. It is computed again before each attempt, because it may depend on the state. */
export interface Affected {
  readonly networks: readonly Network[];
  readonly owners: readonly LockKey[];
}

/** What the caller of a transaction vouches for; see {@link ./agent-guard.ts}. */
export interface Assurances {
  /** A host that has already stopped serving the addresses which the transaction takes from it. */
  readonly withdrawnOn?: string;
  /** The addresses that it allocates are in use already, and the pool has lost them. */
  readonly isRecovery?: boolean;
}

/** The events of a transaction, and what its caller receives once they are durable. */
export interface Decision<T> {
  /** Empty: nothing has to change. */
  readonly events: readonly PoolEvent[];
  /** Events of other reducers, in the same commit; only from a decision with exclusive access. */
  readonly also?: readonly DomainEvent[];
  /** With exclusive access: the IDs of networks that it concerns even if it has no events in them. */
  readonly concerns?: readonly string[] | undefined;
  /** With exclusive access: the events of a dry run, which the guard of the agents checks as it would in a commit. */
  readonly uncommitted?: readonly PoolEvent[] | undefined;
  /** With exclusive access: other changes may run during the commit unless they touch this. Absent: they wait. */
  readonly reserved?: Reserved | undefined;
  readonly assurances?: Assurances | undefined;
  readonly result: T;
}

/** Whether a decision has anything to commit. */
export function hasEvents({ events, also }: Decision<unknown>): boolean {
  return events.length > 0 || (also !== undefined && also.length > 0);
}

/**
 * Makes a decision. It may be called several times, and only its last decision is committed.
 *
 * @param earmark keeps the addresses of events from the later parts of the same decision
 * @param affected what the attempt affects, as it was computed
 */
export type Decide<T, A = undefined> = (origin: Origin, earmark: Earmark, affected: A) => Decision<T>;

/**
 * As {@link Decide}, in steps.
 *
 * @param originNow call it in each step: an address may have been released since the previous one
 */
export type DecideStepwise<T, A> = (originNow: () => Origin, earmark: Earmark, affected: A) => Steps<Decision<T>>;

export function inOneStep<T, A>(decide: DecideStepwise<T, A>): Decide<T, A> {
  return (origin, earmark, affected) => finish(decide(() => origin, earmark, affected));
}

/**
 * For a decision in steps, which may meet an allocation that another request has made since the owners were locked. Nothing keeps
 * that one from changing before the commit.
 *
 * @throws PoolError `conflict` if an event changes an allocation of another owner, so that the next attempt locks that owner too
 */
export function refuseOtherOwners(
  pool: AddressSpace,
  events: readonly PoolEvent[],
  locked: ReadonlySet<LockKey>,
): void {
  for (const event of events) {
    if (event.type !== 'ip_updated' && event.type !== 'ip_adopted' && event.type !== 'ip_released') continue;
    const network = pool.network(event.network);
    const allocation = allocationAt(network, event);
    const owner = allocation && ownerLockKey(network, allocation, allocation.offset);
    if (owner === undefined || locked.has(owner)) continue;
    const text = `Another request has just changed ${event.ip}: repeat this one`;
    throw new PoolError('conflict', text, { ip: event.ip, network: network.id });
  }
}

/** As {@link Decide}, with exclusive access to a network, or to all, which a long decision shares with others now and then. */
export type DecideExclusive<T> = (
  origin: Origin,
  earmark: Earmark,
  access: Exclusive,
) => Decision<T> | Promise<Decision<T>>;

export type Earmark = (events: readonly PoolEvent[]) => void;

/** The network and the owner of an allocation, and the owner that it will have. */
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
