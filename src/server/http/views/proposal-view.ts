import type { Proposal as ProposalResponse, Proposed } from '../../../api/schemas/proposals.ts';
import type { ProposalResult } from '../../../features/clouds/service/proposals/proposals.ts';
import {
  type Proposal,
  proposalEndOf,
  proposalEventsOf,
  type Reviews,
} from '../../../features/clouds/service/proposals/reviews.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { canCall } from '../access.ts';

const time = (at: number) => new Date(at).toISOString();
const signatureOf = ({ actor, at }: { readonly actor: string; readonly at: number }) => ({ by: actor, at: time(at) });

/** Converts a proposal to the body of a response for a caller. */
export function viewProposal(reviews: Reviews, scope: Scope, proposal: Proposal): ProposalResponse {
  const { made } = proposal;
  const { kind, ...action } = made.action;
  const end = proposalEndOf(proposal);

  return {
    id: made.proposal,
    status: reviews.statusOf(proposal),
    kind,
    description: made.description,
    action,
    calls: [...made.calls],
    reason: made.reason ?? null,
    drift: made.drift ?? null,
    severity: made.severity ?? null,
    plan: made.plan ?? null,
    proposed_by: made.actor,
    proposed_at: time(made.at),
    expires_at: time(made.expires_at),
    required: made.required,
    policy: made.policy ?? null,
    approvals: proposalEventsOf(proposal, 'proposal_approved').map(signatureOf),
    cannot_approve: findLackOfRole(scope) ?? reviews.findHindrance(scope, proposal) ?? null,
    waiting: reviews.findWait(proposal) ?? null,
    comments: proposalEventsOf(proposal, 'proposal_commented').map((each) => ({
      ...signatureOf(each),
      text: each.text,
    })),
    sent: viewCalls(proposal),
    ended: end ? { ...signatureOf(end), reason: end.reason ?? null, subnet: end.subnet ?? null } : null,
  };
}

/** Converts the result of making a proposal. A new proposal from a dry run has no ID and cannot be approved. */
export function viewProposed(reviews: Reviews, scope: Scope, result: ProposalResult, isDryRun: boolean): Proposed {
  const proposal = viewProposal(reviews, scope, result.proposal);
  const unmade = isDryRun && result.isNew && { id: '', cannot_approve: 'This is a dry run' };
  return { dry_run: isDryRun, is_new: result.isNew, proposal: { ...proposal, ...unmade } };
}

function findLackOfRole(scope: Scope): string | undefined {
  if (canCall(scope, 'POST /api/v1/proposals/{proposal}/approve')) return undefined;
  return `The role ${scope.role} of ${scope.actor} cannot approve: approval requires a signed-in user with the role approver or admin`;
}

function viewCalls(proposal: Proposal): ProposalResponse['sent'] {
  const ends = new Map(proposalEventsOf(proposal, 'call_ended').map((each) => [each.call, each]));
  return proposalEventsOf(proposal, 'call_begun').map(({ call, operation, at }) => {
    const { outcome = null, provider_request_id = null, reason = null } = ends.get(call) ?? {};
    return { call, operation, at: time(at), outcome, provider_request_id, reason };
  });
}
