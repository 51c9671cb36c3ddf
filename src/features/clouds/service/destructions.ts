import { decideProposeDestruction, decideSpend, findOpen, isApprovalOf } from '../drift/proposals/destruction.ts';
import { policyTermsOf } from '../drift/proposals/policy.ts';
import { approvalsOf, type Proposal } from '../drift/proposals/proposal.ts';
import type { ProposalTable } from '../drift/proposals/table.ts';
import { PoolError } from '../../../base/errors.ts';
import type { Approvals, Destruction, Permit } from '../../../core/engine/ports/approvals.ts';
import { newId, newUuid } from '../../../core/engine/id.ts';
import { isLimited, peopleOf, type Scope } from '../../../core/engine/scope/scope.ts';
import type { Core } from '../../../core/engine/core.ts';

class Unapproved extends Error {
  readonly action: Destruction;

  constructor(action: Destruction, description: string) {
    super(description);
    this.action = action;
  }
}

/** Makes ippool's own destructive operations wait for approval, where a policy requires it. */
export class DestructionApprovals implements Approvals {
  readonly #core: Core;
  readonly #table: ProposalTable;

  constructor(core: Core, table: ProposalTable) {
    this.#core = core;
    this.#table = table;
  }

  async run<T>(scope: Scope, request: (permit: Permit) => Promise<T>): Promise<T> {
    const { transactions, changes } = this.#core;
    await transactions.latest();
    let used: Proposal | undefined;
    const permit: Permit = (action, description) => {
      const open = isLimited(scope) ? undefined : findOpen(this.#table, action, transactions.now());
      if (this.needsApproval(action) && !(open && isApprovalOf(open, action))) {
        throw new Unapproved(action, description);
      }
      used ??= open;
    };
    const result = await request(permit).catch(async (error: unknown) => {
      throw error instanceof Unapproved ? await this.#propose(scope, error) : error;
    });
    const spent = used;
    if (spent) await changes.run(scope, (origin) => decideSpend(this.#table, spent, origin));
    return result;
  }

  needsApproval(action: Destruction): boolean {
    const { transactions } = this.#core;
    const isFree = action.size === 0 && action.kind !== 'purge_network';
    return !isFree && policyTermsOf(this.#table.policies, { action }, transactions.now()).required > 0;
  }

  proposedAt(action: Pick<Destruction, 'kind' | 'subject'>): number | undefined {
    const { transactions } = this.#core;
    return findOpen(this.#table, action, transactions.now())?.made.at;
  }

  async #propose(scope: Scope, { action, message: description }: Unapproved): Promise<PoolError> {
    const { changes, random } = this.#core;
    if (isLimited(scope)) {
      const text =
        'This change requires approval, and a token that is limited to certain networks cannot create a proposal: ask an operator';
      return new PoolError('forbidden', text);
    }
    const people = peopleOf(scope);
    const ids = { proposal: newId('prop', random), token: newUuid(random) };
    const draft = { ...ids, action, description, calls: [], ...(people && { people }) };
    let proposal: Proposal | undefined;
    await changes.run(scope, (origin) => {
      const decision = decideProposeDestruction(this.#table, draft, origin);
      proposal = decision.proposal;
      return decision.events;
    });
    return approvalRequired(proposal as Proposal);
  }
}

function approvalRequired(proposal: Proposal): PoolError {
  const { proposal: id, required, policy = '' } = proposal.made;
  const text =
    `The policy ${policy} requires approval, and the proposal ${id} has ${approvalsOf(proposal).length} of ${required} ` +
    `approvals: have it approved (ippool proposal approve ${id}), then repeat this request`;
  return new PoolError('approval_required', text, { proposal: id });
}
