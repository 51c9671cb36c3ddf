import type { Origin, PoolEvent } from '../../pool/events/events.ts';
import type { Affected, Decision } from './decision.ts';
import type { Scope } from '../scope/scope.ts';

/**
 * Lets features refuse or extend every decision about the pool, including a dry run, without the core knowing them.
 * server/policies.ts has the list of checks.
 */
export interface DecisionChecks {
  /** Adds the locks that the checks need. A transaction calls it before it decides. */
  widen(scope: Scope, own: Affected): Affected;
  /** Returns the decision to commit, with the events that the checks add. @throws PoolError if a check refuses it */
  run<T>(scope: Scope, decided: Decision<T>, origin: Origin): Decision<T>;
  /** Returns the events to commit when leases have expired. No check can refuse an expiry. */
  runExpiry(releases: readonly PoolEvent[], origin: Origin): readonly PoolEvent[];
}
