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

  /**
   * Adds a policy, or replaces the one with its name. With `merge`, that policy keeps the omitted fields.
   *
   * @throws PoolError `invalid_request`, `quota_exceeded`
   */
  async set(scope: Scope, given: Policy, { merge }: { readonly merge?: boolean | undefined } = {}): Promise<Policy> {
    requireWholeSite(scope, 'policies');
    const { changes, table } = this.#options;

    let policy = given;
    await changes.run(scope, (origin) => {
      const known = merge ? table.policies.find(({ name }) => name === given.name) : undefined;
      const { may_delete = [], ...rest } = { ...(known && toPolicy(known)), ...given };
      policy = may_delete.length === 0 ? rest : { ...rest, may_delete };
      return decideSetPolicy(table, policy, origin);
    });
    return policy;
  }

  /** @throws PoolError `policy_not_found` */
  async remove(scope: Scope, name: string): Promise<void> {
    requireWholeSite(scope, 'policies');
    await this.#options.changes.run(scope, (origin) => decideRemovePolicy(this.#options.table, name, origin));
  }
}
