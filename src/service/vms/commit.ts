import type { Affected, Decide } from '../core/decision.ts';
import { withoutCommit } from '../core/dry-run.ts';
import type { Scope } from '../core/scope.ts';
import type { Transactions } from '../core/transactions.ts';

export interface ChangeOptions {
  /** Decide, with the same errors, and commit nothing. */
  readonly dryRun?: boolean | undefined;
}

/** Commits a change of a whole VM. It needs the latest state, because no claim covers an address that another node has just given the VM. */
export async function commitOnLatest<T, A extends Affected>(
  transactions: Transactions,
  scope: Scope,
  affected: () => A,
  decide: Decide<T, A>,
  { dryRun }: ChangeOptions,
): Promise<T> {
  await transactions.latest();
  return (dryRun ? withoutCommit(transactions) : transactions).commit(scope, affected, decide);
}
