import type { Affected, Decide, Decision } from '../../../core/engine/commit/decision.ts';
import { withoutCommit } from '../../../core/engine/commit/dry-run.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { Transactions } from '../../../core/engine/commit/transactions.ts';
import type { Precondition } from '../../../core/engine/commit/precondition.ts';
import type { PoolEvent } from '../../../core/pool/events/events.ts';
import type { Vm } from './vm.ts';

export interface ChangeOptions {
  /** If true, the change is decided and may fail as usual, but nothing is committed. */
  readonly dryRun?: boolean | undefined;
}

export interface VmChangeOptions extends ChangeOptions {
  /** Compares the VM with the one that the caller has read. */
  readonly precondition?: Precondition<Vm> | undefined;
}

/**
 * Decides a change of a VM if its precondition holds. Otherwise, the request succeeds only if its change is already in effect, because
 * it is then taken as the retry of one whose response was lost. A dry run is never such a retry.
 *
 * @throws PoolError the refusal, which takes precedence over any error of `decide`
 */
export function decideIfExpected<T>(
  { precondition, dryRun }: VmChangeOptions,
  current: () => Vm,
  decide: () => Decision<T>,
): Decision<T> {
  const refusal = precondition?.(current());
  if (!refusal) return decide();

  let decision: Decision<T>;
  try {
    decision = decide();
  } catch {
    throw refusal;
  }
  if (dryRun || !decision.events.every(isRenewal)) throw refusal;
  return decision;
}

function isRenewal(event: PoolEvent): boolean {
  return event.type === 'ip_updated' && Object.keys(event.before ?? {}).join() === 'expires_at';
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
