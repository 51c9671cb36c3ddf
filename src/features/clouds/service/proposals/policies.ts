import { decideRemovePolicy, decideSetPolicy, toPolicy } from '../../drift/proposals/decide-policy.ts';
import type { Policy } from '../../drift/proposals/policy-events.ts';
import { requireWholeSite, type Scope } from '../../../../core/engine/scope/scope.ts';
import type { ProposalOptions } from './options.ts';

/** Manages the policies that set the approvals that a proposal needs. Each method throws PoolError `forbidden` for a limited scope. */
export class ProposalPolicies {
  readonly #options: ProposalOptions;

  constructor(options: ProposalOptions) {
    this.#options = options;
  }

  /** Returns the policies, sorted by name. */
  async list(scope: Scope): Promise<Policy[]> {
    requireWholeSite(scope, 'policies');
    await this.#options.transactions.latest(scope);
    return this.#options.table.policies.map(toPolicy);
  }

  /** Adds a policy, or replaces the one with its name. @throws PoolError `invalid_request`, `quota_exceeded` */
  async set(scope: Scope, policy: Policy): Promise<void> {
    requireWholeSite(scope, 'policies');
    await this.#options.changes.run(scope, (origin) => decideSetPolicy(this.#options.table, policy, origin));
  }

  /** @throws PoolError `policy_not_found` */
  async remove(scope: Scope, name: string): Promise<void> {
    requireWholeSite(scope, 'policies');
    await this.#options.changes.run(scope, (origin) => decideRemovePolicy(this.#options.table, name, origin));
  }
}
