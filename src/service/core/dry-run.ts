import { coolingAt } from '../../pool/space/network-pools.ts';
import type { LocatedAllocation } from '../../pool/located-allocation.ts';
import { inOneStep } from './decision.ts';
import type { Transactions } from './transactions.ts';

/** Transactions that decide as these do, behind the same changes and with the same errors, and commit nothing. */
export function withoutCommit(transactions: Transactions): Pick<Transactions, 'commit' | 'commitStepwise'> {
  return {
    commit: (scope, affected, decide) => transactions.dryRun(scope, affected, decide),
    commitStepwise: (scope, affected, decide) => transactions.dryRun(scope, affected, inOneStep(decide)),
  };
}

/** For how long the addresses of an allocation would cool after its release; seconds. */
export function cooldownOf({ network, allocation }: LocatedAllocation): number {
  return coolingAt(network, allocation.offset).cooldown_seconds;
}
