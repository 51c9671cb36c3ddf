import { coolingAt } from '../../pool/space/network-pools.ts';
import type { LocatedAllocation } from '../../pool/allocation/located-allocation.ts';
import type { Transactions } from './transactions.ts';

/** The part of {@link Transactions} that changes allocations. */
export type Committing = Pick<Transactions, 'commit' | 'commitExclusive' | 'isLarge' | 'inSlices'>;

/** Transactions that wait, decide, and fail as the real ones do, but do not commit the decision. */
export function withoutCommit(transactions: Transactions): Committing {
  return {
    commit: (scope, affected, decide, turn) =>
      transactions.commit(scope, affected, (...args) => ({ ...decide(...args), isDryRun: true }), turn),
    commitExclusive: (scope, id, decide) =>
      transactions.commitExclusive(scope, id, async (...args) => ({ ...(await decide(...args)), isDryRun: true })),
    isLarge: (count) => transactions.isLarge(count),
    inSlices: (steps) => transactions.inSlices(steps),
  };
}

/** Returns the cool-down, in seconds, that would follow the release of an allocation. */
export function cooldownOf({ network, allocation }: LocatedAllocation): number {
  return coolingAt(network, allocation.offset).cooldown_seconds;
}
