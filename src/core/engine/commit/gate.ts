import type { Requirements } from '../../claim.ts';
import { PoolError } from '../../../base/errors.ts';
import type { DomainEvent, Reducers } from '../../store/reducers.ts';
import type { Store } from '../../store/store.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import type { Applier } from './applier.ts';
import { LocalConflict } from './attempts.ts';
import { PendingClaims } from './pending-claims.ts';

export interface GateOptions {
  readonly store: Store;
  readonly reducers: Pick<Reducers, 'check' | 'checkStepwise' | 'requirementsOf'>;
  /** If this is absent, a large commit is applied in one step. */
  readonly applier?: Pick<Applier, 'applyInSlices'> | undefined;
  readonly log?: { error(facts: object, message: string): void } | undefined;
}

/**
 * Every commit reaches the store through the gate. Two checks make sure that replay will accept the commit, even if the use case has
 * forgotten a lock:
 *
 * 1. The commit must not touch what a commit in flight is changing. Otherwise it waits for that commit and is then rejected with
 *    `conflict`, so that its caller decides again.
 * 2. Its events must pass the rules of replay, in order, starting from the current state. Otherwise the decision has a bug: nothing is
 *    written, and the commit is rejected with `internal`.
 *
 * The first check makes the commit independent of those in flight, so the second check stays valid whether they succeed or fail.
 */
export class Gate {
  readonly #options: GateOptions;
  readonly #pending = new PendingClaims();
  /** The large commit that is under way. It conflicts with every other commit. */
  #large: Promise<void> | undefined;
  #contradictions = 0;
  #isFull = false;

  constructor(options: GateOptions) {
    this.#options = options;
  }

  /** The number of commits that were refused because they broke a rule. */
  get contradictions(): number {
    return this.#contradictions;
  }

  /**
   * Whether the last commit failed for lack of space. Unlike an unreachable store, a full store responds at once, so it is cheap to try
   * another commit.
   */
  get isFull(): boolean {
    return this.#isFull;
  }

  /** Resolves when the commits that are in flight now have succeeded or failed. */
  async drained(): Promise<void> {
    await Promise.allSettled(this.#pending.all.map(({ ended }) => ended));
  }

  /** Resolves when the events are durable and applied. @throws PoolError `conflict`, `internal`, and the errors of the store */
  commit(events: readonly DomainEvent[]): Promise<void> {
    if (this.#large) return conflictAfter(this.#large);

    const { reducers } = this.#options;
    const requirements = reducers.requirementsOf(events);
    const earlier = this.#pending.conflictWith(requirements);
    if (earlier) return conflictAfter(earlier.ended);

    const violation = reducers.check(events);
    if (violation !== undefined) return Promise.reject(this.#contradiction(violation, events));

    return this.#write(events, requirements);
  }

  /**
   * As {@link commit}, for thousands of events on a single server. They are checked, encoded, and applied in slices. No other commit
   * passes meanwhile, so the state that they are checked against cannot change.
   */
  commitLarge(events: readonly DomainEvent[]): Promise<void> {
    if (this.#large) return conflictAfter(this.#large);
    return (this.#large = this.#commitAlone(events).finally(() => (this.#large = undefined)));
  }

  async #commitAlone(events: readonly DomainEvent[]): Promise<void> {
    const { store, reducers, applier } = this.#options;

    // The decision has not seen the commits in flight. If there are any, a broken rule means a conflict instead of a bug.
    const isOvertaken = this.#pending.any !== undefined;
    for (let other = this.#pending.any; other; other = this.#pending.any) await other.ended.catch(nothing);

    const violation = await new TimeSlicer().run(reducers.checkStepwise(events));
    if (violation !== undefined) throw isOvertaken ? new LocalConflict() : this.#contradiction(violation, events);

    await store.prepare?.(events);
    applier?.applyInSlices(events);
    await this.#write(events, { claims: [], changes: [] }); // It needs no claims, because no other commit passes.
    await store.backlog?.pending;
  }

  /** Passes checked events to the store, and keeps their claims until the commit has ended. */
  #write(events: readonly DomainEvent[], { claims, changes }: Requirements): Promise<void> {
    const commit = { claims, changes, ended: this.#options.store.commit(events) };
    const end = (error: unknown) => {
      this.#pending.delete(commit);
      this.#isFull = error instanceof PoolError && error.code === 'storage_full';
    };

    this.#pending.add(commit);
    commit.ended.then(end, end);
    return commit.ended;
  }

  #contradiction(rule: string, events: readonly DomainEvent[]): PoolError {
    this.#contradictions++;
    const { actor, request_id }: { actor?: string; request_id?: string } = events[0] ?? {};
    const types = [...new Set(events.map(({ type }) => type))];
    const facts = { rule, events: events.length, types, actor, request_id };
    this.#options.log?.error(facts, 'refused a commit that contradicts the stored data; this is a bug in ippool');

    // The rule may name the VM of another tenant, so only the log shows it.
    const text =
      "Nothing was changed, because this request would have damaged the data. This is a bug in ippool: report it with the server's log";
    return new PoolError('internal', text);
  }
}

/** Waits for an earlier commit, and then throws a conflict. A failure of the earlier commit is reported only to its own caller. */
async function conflictAfter(earlier: Promise<void>): Promise<never> {
  await earlier.catch(nothing);
  throw new LocalConflict();
}

const nothing = () => undefined;
