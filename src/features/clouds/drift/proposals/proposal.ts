/*
 * A proposal is a change that may need approval: an action at a provider, or a destructive request to ippool itself. A `Proposal` consists
 * of the event that created it and all its later events, from which this file derives the status.
 *
 * decide-proposal.ts creates proposals, policy.ts determines how many approvals they need, decide-review.ts approves or rejects them, and
 * decide-cleanup.ts expires and removes them. table.ts holds the state. ../execution/ decides how an approved action is carried out.
 */

import type { ProviderAction } from '../action.ts';
import type {
  Action,
  CallBegun,
  ProposalApproved,
  ProposalEnded,
  ProposalEnding,
  ProposalEvent,
  ProposalMade,
} from './events.ts';

/** Any event of a proposal after the one that created it. */
export type LaterEvent = Exclude<Extract<ProposalEvent, { readonly proposal: string }>, ProposalMade>;

/** A change that waits for approval, is being carried out, or has ended. A later event replaces the object. */
export interface Proposal<A extends Action = Action> {
  readonly made: ProposalMade<A>;
  /** The later events, oldest first. */
  readonly events: readonly LaterEvent[];
}

export type ProposalStatus = 'pending' | 'approved' | 'running' | ProposalEnding;
export const PROPOSAL_STATUSES: readonly ProposalStatus[] = [
  ...(['pending', 'approved', 'running'] as const),
  ...(['done', 'failed', 'half_done', 'rejected', 'withdrawn', 'expired'] as const),
];

/** A proposal that changes a provider, which the executor carries out. */
export type ProviderProposal = Proposal<ProviderAction>;

export function isAtProvider(proposal: Proposal): proposal is ProviderProposal {
  return proposal.made.action.provider !== undefined;
}

/** Returns a proposal's events of one type, oldest first. */
export function proposalEventsOf<T extends LaterEvent['type']>({ events }: Proposal, type: T) {
  return events.filter((event): event is Extract<LaterEvent, { readonly type: T }> => event.type === type);
}

export function approvalsOf(proposal: Proposal): ProposalApproved[] {
  return proposalEventsOf(proposal, 'proposal_approved');
}

export function begunCallsOf(proposal: Proposal): CallBegun[] {
  return proposalEventsOf(proposal, 'call_begun');
}

/** Whether a call may have reached its provider. */
export function hasBegun({ events }: Proposal): boolean {
  return events.some(({ type }) => type === 'call_begun');
}

/** Returns the event that ended a proposal, or undefined if it is still open. */
export function proposalEndOf(proposal: Proposal): ProposalEnded | undefined {
  return proposalEventsOf(proposal, 'proposal_ended').at(-1);
}

export function proposalStatusOf(proposal: Proposal): ProposalStatus {
  const ended = proposalEndOf(proposal);
  if (ended) return ended.status;
  if (hasBegun(proposal)) return 'running';
  return approvalsOf(proposal).length >= proposal.made.required ? 'approved' : 'pending';
}

/** Whether a proposal has expired before it began, even if that is not recorded yet. @param now milliseconds since 1970 */
export function isOverdue(proposal: Proposal, now: number): boolean {
  return now >= proposal.made.expires_at && ['pending', 'approved'].includes(proposalStatusOf(proposal));
}

/** Like {@link proposalStatusOf}, but returns `expired` as soon as the proposal is overdue, even before that is recorded. */
export function statusAt(proposal: Proposal, now: number): ProposalStatus {
  return isOverdue(proposal, now) ? 'expired' : proposalStatusOf(proposal);
}
