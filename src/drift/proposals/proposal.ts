import type { ProviderAction } from '../action.ts';
import type {
  Action,
  CallBegun,
  Ending,
  ProposalApproved,
  ProposalEnded,
  ProposalEvent,
  ProposalMade,
} from './events.ts';

/** What happens to a proposal after it is made. */
export type LaterEvent = Exclude<Extract<ProposalEvent, { readonly proposal: string }>, ProposalMade>;

/** A change that waits for approval, is being carried out, or has ended. A later event replaces the object. */
export interface Proposal<A extends Action = Action> {
  readonly made: ProposalMade<A>;
  /** In their order. */
  readonly events: readonly LaterEvent[];
}

export type ProposalStatus = 'pending' | 'approved' | 'running' | Ending;
export const PROPOSAL_STATUSES: readonly ProposalStatus[] = [
  ...(['pending', 'approved', 'running'] as const),
  ...(['done', 'failed', 'half_done', 'rejected', 'withdrawn', 'expired'] as const),
];

/** One for the executor. */
export type ProviderProposal = Proposal<ProviderAction>;

export function isAtProvider(proposal: Proposal): proposal is ProviderProposal {
  return proposal.made.action.provider !== undefined;
}

/** Its events of one type, in their order. */
export function eventsOf<T extends LaterEvent['type']>({ events }: Proposal, type: T) {
  return events.filter((event): event is Extract<LaterEvent, { readonly type: T }> => event.type === type);
}

export function approvalsOf(proposal: Proposal): ProposalApproved[] {
  return eventsOf(proposal, 'proposal_approved');
}

export function callsOf(proposal: Proposal): CallBegun[] {
  return eventsOf(proposal, 'call_begun');
}

/** Whether a call may have reached its provider. */
export function hasBegun({ events }: Proposal): boolean {
  return events.some(({ type }) => type === 'call_begun');
}

/** Undefined: it is open. */
export function endOf(proposal: Proposal): ProposalEnded | undefined {
  return eventsOf(proposal, 'proposal_ended').at(-1);
}

export function statusOf(proposal: Proposal): ProposalStatus {
  const ended = endOf(proposal);
  if (ended) return ended.status;
  if (hasBegun(proposal)) return 'running';
  return approvalsOf(proposal).length >= proposal.made.required ? 'approved' : 'pending';
}

/** Whether its time has passed before it began, although its end may not be recorded yet. @param now milliseconds since 1970 */
export function isOverdue(proposal: Proposal, now: number): boolean {
  return now >= proposal.made.expires_at && ['pending', 'approved'].includes(statusOf(proposal));
}

/** As {@link statusOf}, but `expired` as soon as it is overdue. */
export function statusAt(proposal: Proposal, now: number): ProposalStatus {
  return isOverdue(proposal, now) ? 'expired' : statusOf(proposal);
}
