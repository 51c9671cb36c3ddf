import type { RenumberingTable } from '../../../plan/renumbering/table.ts';
import type { DecideExclusive } from '../../core/decision.ts';
import { MirroredTransactions } from '../../core/mirrored-transactions.ts';
import type { Scope } from '../../core/scope.ts';
import type { TransactionsOptions } from '../../core/transactions.ts';
import type { RealizationGuard } from './guard.ts';

/** Shows every change of networks to the guard of their subnets. Allocations do not come this way. */
export class GuardedTransactions extends MirroredTransactions {
  readonly #guard: RealizationGuard;

  constructor(options: TransactionsOptions, renumberings: RenumberingTable, guard: RealizationGuard) {
    super(options, renumberings);
    this.#guard = guard;
  }

  override commitExclusive<T>(scope: Scope, id: () => string, decide: DecideExclusive<T>): Promise<T> {
    return super.commitExclusive(scope, id, async (...all) => this.#guard.permit(scope, await decide(...all)));
  }
}
