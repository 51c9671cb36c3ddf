import type { Destruction } from '../drift/action.ts';
import { decideProposeDestruction, decideSpend, findOpen, isApprovalOf } from '../drift/proposals/destruction.ts';
import { policyTermsOf } from '../drift/proposals/policy.ts';
import { approvalsOf, type Proposal } from '../drift/proposals/proposal.ts';
import type { ProposalTable } from '../drift/proposals/table.ts';
import { PoolError } from '../../../base/errors.ts';
import type { Deletion } from '../../../core/pool/network/deleted.ts';
import type { Block } from '../../../core/pool/tree/tree.ts';
import { newId, newUuid } from '../../../core/engine/id.ts';
import { isLimited, peopleOf, type Scope } from '../../../core/engine/scope.ts';
import type { Core } from '../../../core/engine/core.ts';

/**
 * Throws if a destructive action needs an approval that it does not have. A request calls it before it changes anything.
 *
 * @param description the action in words, for approvers
 */
export type Permit = (action: Destruction, description: string) => void;

/** The maximum number of addresses that a description lists. */
const MAX_NAMED = 20;

class Unapproved extends Error {
  readonly action: Destruction;

  constructor(action: Destruction, description: string) {
    super(description);
    this.action = action;
  }
}

/** Makes ippool's own destructive operations wait for approval, where a policy requires it. */
export class DestructionApprovals {
  readonly #core: Core;
  readonly #table: ProposalTable;

  constructor(core: Core, table: ProposalTable) {
    this.#core = core;
    this.#table = table;
  }

  /**
   * Runs a request, which calls `permit` as soon as it knows what it would destroy. If the action lacks approval, a proposal is created
   * instead. The response is then an error, because a client that does not know about proposals must not assume success.
   *
   * @throws PoolError `approval_required`, with the proposal; `forbidden` instead for a limited scope; the errors of `request`
   */
  async run<T>(scope: Scope, request: (permit: Permit) => Promise<T>): Promise<T> {
    const { transactions, changes } = this.#core;
    await transactions.latest();
    let used: Proposal | undefined;
    const permit: Permit = (action, description) => {
      const open = isLimited(scope) ? undefined : findOpen(this.#table, action, transactions.now());
      if (this.needsApproval(action) && !(open && isApprovalOf(open, action)))
        throw new Unapproved(action, description);
      used ??= open;
    };
    const result = await request(permit).catch(async (error: unknown) => {
      throw error instanceof Unapproved ? await this.#propose(scope, error) : error;
    });
    const spent = used;
    if (spent) await changes.run(scope, (origin) => decideSpend(this.#table, spent, origin));
    return result;
  }

  /** Whether a policy requires approval for a destruction. */
  needsApproval(action: Destruction): boolean {
    const { transactions } = this.#core;
    const isFree = action.size === 0 && action.kind !== 'purge_network';
    return !isFree && policyTermsOf(this.#table.policies, { action }, transactions.now()).required > 0;
  }

  /** Returns when the open proposal for a destruction was made, in milliseconds since 1970, or undefined if there is none. */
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

/** Describes the deletion of an existing network or container. */
export function deletionOf(kind: 'delete_network' | 'purge_network', block: Block): Destruction {
  const size = block.kind === 'network' ? block.count : 0;
  const account = block.settings.meta?.account;
  return { kind, subject: block.id, size, cidr: block.cidrText, ...(account !== undefined && { account }) };
}

/** Describes the purge of a network or container that is already deleted. */
export function purgeOf({ network: subject, cidr, kept }: Deletion): Destruction {
  const [added] = kept.events;
  const account =
    added?.type === 'network_added' || added?.type === 'container_added' ? added.meta?.account : undefined;
  return { kind: 'purge_network', subject, cidr, ...(account !== undefined && { account }) };
}

/** Describes a release of addresses for approvers. @param why a clause such as `that nothing uses` */
export function describeRelease(why: string, addresses: readonly string[]): string {
  const rest = addresses.length > MAX_NAMED ? `, and ${addresses.length - MAX_NAMED} more` : '';
  return `Release addresses ${why}: ${addresses.slice(0, MAX_NAMED).join(', ')}${rest}`;
}
