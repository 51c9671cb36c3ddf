import { isSameTarget } from '../../drift/proposals/conflict.ts';
import { decideApprove, decideComment, decideDrop, resolveProposal } from '../../drift/proposals/decide-review.ts';
import type { ProposalEvent } from '../../drift/proposals/events.ts';
import { type Proposal, type ProposalStatus, statusAt } from '../../drift/proposals/proposal.ts';
import type { DriftOrigin } from '../../../observed/records/events.ts';
import { PoolError } from '../../../../base/errors.ts';
import { type AddressFilter, isAnyPlaced } from '../../../../base/net/placement.ts';
import {
  type MetadataFilter,
  metadataMatcherOf,
  regionMatcherOf,
} from '../../../../core/engine/queries/network-filter.ts';
import { isLimited, requireWholeSite, type Scope } from '../../../../core/engine/scope/scope.ts';
import type { ProposalOptions } from './options.ts';

export { proposalEndOf, proposalEventsOf } from '../../drift/proposals/proposal.ts';
export type { Proposal };

/**
 * Selects proposals; unset fields match everything. The account, the region, and the addresses are compared with the proposed action. All
 * other metadata is compared with the action's network in ippool.
 */
export interface ProposalCriteria extends MetadataFilter, AddressFilter {
  readonly status?: readonly ProposalStatus[] | undefined;
  readonly kind?: readonly string[] | undefined;
  readonly provider?: string | undefined;
  readonly drift?: string | undefined;
  readonly plan?: string | undefined;
}

/** Returns a sort key that is compared as a string. Older proposals sort first. */
export function proposalPositionOf({ made }: Proposal): string {
  return `${String(made.at).padStart(16, '0')} ${made.proposal}`;
}

/**
 * Lists, approves, rejects, withdraws, and comments on proposals. Each method that takes an ID throws PoolError `forbidden` for a
 * limited scope and `proposal_not_found` for an unknown ID, and resolves with the updated proposal.
 */
export class Reviews {
  readonly #options: ProposalOptions;

  constructor(options: ProposalOptions) {
    this.#options = options;
  }

  /**
   * Lists proposals, newest first.
   *
   * @param after the position of the last proposal of the previous page
   *
   * @throws PoolError `forbidden`
   */
  async list(scope: Scope, filter: ProposalCriteria, after?: string): Promise<Proposal[]> {
    requireWholeSite(scope, 'proposals');
    await this.#options.transactions.latest(scope);

    const { status, kind, provider, account, region, drift, plan, ...others } = filter;
    const isInRegion = regionMatcherOf(region);
    const hasMetadata = metadataMatcherOf(others);
    const isSelected = (proposal: Proposal) => {
      const { made } = proposal;
      const { action } = made;
      const [inRegion, block = ''] =
        action.provider === undefined ? [undefined, action.subject] : [action.region, action.block];
      return (
        (status?.includes(this.statusOf(proposal)) ?? true) &&
        (kind?.includes(action.kind) ?? true) &&
        (provider === undefined || provider === action.provider) &&
        (account === undefined || account === action.account) &&
        isInRegion(inRegion) &&
        isAnyPlaced([action.cidr ?? ''], filter) &&
        hasMetadata(this.#options.pool.find(block)?.settings.meta) &&
        (drift === undefined || drift === made.drift) &&
        (plan === undefined || plan === made.plan) &&
        (after === undefined || proposalPositionOf(proposal) < after)
      );
    };

    return [...this.#options.table.all.values()]
      .filter(isSelected)
      .sort((a, b) => (proposalPositionOf(a) < proposalPositionOf(b) ? 1 : -1));
  }

  /** Counts the proposals that await approval, from this node's local state. Returns 0 for a limited scope. */
  countPending(scope: Scope): number {
    if (isLimited(scope)) return 0;
    return [...this.#options.table.open.values()].filter((proposal) => this.statusOf(proposal) === 'pending').length;
  }

  async get(scope: Scope, id: string): Promise<Proposal> {
    requireWholeSite(scope, 'proposals');
    await this.#options.transactions.latest(scope);
    return resolveProposal(this.#options.table, id);
  }

  /** Returns the current status. A proposal that has not begun by its expiry time is `expired`, even if that is not recorded yet. */
  statusOf(proposal: Proposal): ProposalStatus {
    return statusAt(proposal, this.#options.transactions.now());
  }

  /** Returns the reason why an approved proposal is waiting, or undefined if it is not waiting. */
  findWait(proposal: Proposal): string | undefined {
    return this.#options.findWait(proposal);
  }

  /** Returns the reason why the caller's approval would not count, or undefined if it would. The caller's role is not checked. */
  findHindrance(scope: Scope, proposal: Proposal): string | undefined {
    const origin = { at: this.#options.transactions.now(), actor: scope.actor, request_id: scope.requestId };
    try {
      if (this.#decideApprove(scope, proposal, origin).length > 0) return undefined;
      return 'You have already approved it, or it cannot take more approvals';
    } catch (error) {
      if (error instanceof PoolError) return error.message;
      throw error;
    }
  }

  /** A second approval by one person counts once. @throws PoolError `forbidden`, `proposal_conflict` */
  approve(scope: Scope, id: string): Promise<Proposal> {
    return this.#change(scope, id, (proposal, origin) => this.#decideApprove(scope, proposal, origin));
  }

  /** @throws PoolError `proposal_conflict` if the provider may already have been changed, or the proposal has ended in another way */
  reject(scope: Scope, id: string, reason?: string): Promise<Proposal> {
    return this.#change(scope, id, (proposal, origin) => decideDrop(proposal, 'rejected', reason, origin));
  }

  /** @throws PoolError as {@link reject} */
  withdraw(scope: Scope, id: string, reason?: string): Promise<Proposal> {
    return this.#change(scope, id, (proposal, origin) => decideDrop(proposal, 'withdrawn', reason, origin));
  }

  /** @throws PoolError `quota_exceeded` */
  comment(scope: Scope, id: string, text: string): Promise<Proposal> {
    return this.#change(scope, id, (proposal, origin) => decideComment(proposal, text, origin));
  }

  #decideApprove({ person, behind }: Scope, proposal: Proposal, origin: DriftOrigin): ProposalEvent[] {
    const events = decideApprove(proposal, person, origin, behind);
    const { made } = proposal;
    const { provider } = made.action;
    if (events.length === 0 || provider === undefined) return events;
    if (isSameTarget(made, this.#options.observed.sources.get(provider)?.spec)) return events;
    const text = `The provider ${provider} has been changed or removed since ${made.proposal} was made: withdraw it, and propose it again`;
    throw new PoolError('proposal_conflict', text, { proposal: made.proposal });
  }

  async #change(
    scope: Scope,
    id: string,
    decide: (proposal: Proposal, origin: DriftOrigin) => ProposalEvent[],
  ): Promise<Proposal> {
    requireWholeSite(scope, 'proposals');
    const { table, changes } = this.#options;
    await changes.run(scope, (origin) => decide(resolveProposal(table, id), origin));
    return resolveProposal(table, id);
  }
}
