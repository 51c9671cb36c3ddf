import { decideCleanup } from '../../drift/proposals/decide-cleanup.ts';
import { PROPOSAL_STATUSES, type ProposalStatus, statusAt } from '../../drift/proposals/proposal.ts';
import type { Scope } from '../../../../core/engine/scope/scope.ts';
import type { ProposalOptions } from './options.ts';

const SELF: Scope = { actor: 'ippool', requestId: 'proposals' };

/** Records the expiry of proposals and removes old proposals, in the background. */
export class ProposalCleanup {
  readonly #options: ProposalOptions;

  constructor(options: ProposalOptions) {
    this.#options = options;
  }

  /**
   * Records expiries, and forgets old proposals. Call this every few seconds, on one node. If there is no work, it only reads memory.
   *
   * @throws PoolError if the store refuses the commit; the next call tries again
   */
  async run(): Promise<void> {
    const { table, changes, transactions } = this.#options;
    while (decideCleanup(table, { at: transactions.now(), actor: SELF.actor, request_id: SELF.requestId }).length > 0) {
      await changes.run(SELF, (origin) => decideCleanup(table, origin));
    }
  }

  /** Counts the stored proposals by status. */
  count(): Map<ProposalStatus, number> {
    const { table, transactions } = this.#options;
    const counts = new Map(PROPOSAL_STATUSES.map((status) => [status, 0]));
    for (const proposal of table.all.values()) {
      const status = statusAt(proposal, transactions.now());
      counts.set(status, (counts.get(status) ?? 0) + 1);
    }
    return counts;
  }
}
