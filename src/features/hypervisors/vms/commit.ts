import type { Affected, Decide } from '../../../core/engine/commit/decision.ts';
import { withoutCommit } from '../../../core/engine/commit/dry-run.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { Transactions } from '../../../core/engine/commit/transactions.ts';

export interface ChangeOptions {
  /** If true, the change is decided and may fail as usual, but nothing is committed. */
  readonly dryRun?: boolean | undefined;
}

/**
 * Commits a change of a whole VM. It first waits for the latest state, because the commit's claims would not detect an address that another
 * node has just given to the VM.
 */
export async function commitOnLatest<T, A extends Affected>(
  transactions: Transactions,
  scope: Scope,
  affected: () => A,
  decide: Decide<T, A>,
  { dryRun }: ChangeOptions,
  turn = transactions.order.nextTurn(),
): Promise<T> {
  await transactions.latest();
  return (dryRun ? withoutCommit(transactions) : transactions).commit(scope, affected, decide, turn);
}
