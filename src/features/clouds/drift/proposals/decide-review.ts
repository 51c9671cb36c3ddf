import { PoolError } from '../../../../base/errors.ts';
import { mayHaveChanged } from '../execution/attempts.ts';
import type { DriftOrigin } from '../../../observed/records/events.ts';
import type { ProposalApproved, ProposalCommented, ProposalEvent } from './events.ts';
import { approvalsOf, hasBegun, type Proposal, proposalEventsOf, statusAt } from './proposal.ts';
import type { ProposalTable } from './table.ts';

const MAX_COMMENTS = 50;

/** @throws PoolError `proposal_not_found` */
export function resolveProposal(table: ProposalTable, id: string): Proposal {
  const found = table.all.get(id);
  if (found) return found;
  const proposal = id.slice(0, 64);
  const text = `Proposal ${proposal} not found; it may have ended and been removed: see ippool proposal list`;
  throw new PoolError('proposal_not_found', text, { proposal });
}

/**
 * Decides on an approval. Returns no event if this user has already approved, or if there are already two approvals.
 *
 * @param person the issuer and subject of the signed-in user, or undefined if the caller is not a signed-in user
 * @param aliases other identities of that user
 * @throws PoolError `forbidden` if the caller is not a signed-in user, or is the proposal's author; `proposal_conflict` if the proposal
 *   has begun or ended
 */
export function decideApprove(
  proposal: Proposal,
  person: string | undefined,
  origin: DriftOrigin,
  aliases: readonly string[] = [],
): ProposalApproved[] {
  const { proposal: id, people = [], actor, policy, action } = proposal.made;
  if (person === undefined) {
    // The strictest policy wins, so if a policy already matches, adding another would not help.
    const change =
      policy === undefined
        ? `set a policy (ippool policy set NAME --provider ${action.provider} --approvals none)`
        : `change the policy ${policy}`;
    const text =
      `Approval requires a signed-in user, which ${origin.actor} is not: sign in with OpenID Connect (see --oidc-issuer). ` +
      `To proceed without approval, ${change}, withdraw ${id}, and propose it again`;
    throw new PoolError('forbidden', text, { proposal: id });
  }

  const isCaller = (identity: string) => identity === person || aliases.includes(identity);
  if (people.some(isCaller)) {
    const text = `You proposed ${id} yourself, as ${actor}: another user must approve it`;
    throw new PoolError('forbidden', text, { proposal: id });
  }
  const approvals = approvalsOf(proposal);
  if (approvals.some((approval) => isCaller(approval.person))) return [];
  requireWaiting(proposal, 'approved', origin.at);
  // A second approval is stored even if one is enough, because a policy may become stricter.
  return approvals.length < 2 ? [{ type: 'proposal_approved', proposal: id, person, ...origin }] : [];
}

/**
 * Rejects or withdraws a proposal that has not changed anything. Returns no event if it already has that status.
 *
 * @throws PoolError `proposal_conflict`
 */
export function decideDrop(
  proposal: Proposal,
  status: 'rejected' | 'withdrawn',
  reason: string | undefined,
  origin: DriftOrigin,
): ProposalEvent[] {
  const before = statusAt(proposal, origin.at);
  if (before === status) return [];
  // Allow dropping a running proposal if none of its calls took effect. Without this, nobody could cancel a proposal that a freeze has
  // stopped, and its call would be sent once the freeze ends.
  if (before !== 'running' || mayHaveChanged(proposal)) requireWaiting(proposal, status, origin.at);
  const { proposal: id } = proposal.made;
  return [{ type: 'proposal_ended', proposal: id, status, ...(reason !== undefined && { reason }), ...origin }];
}

/**
 * Adds a comment, even to a proposal that has ended. Returns no event if the text repeats its author's last comment.
 *
 * @throws PoolError `quota_exceeded`
 */
export function decideComment(proposal: Proposal, text: string, origin: DriftOrigin): ProposalCommented[] {
  const { proposal: id } = proposal.made;
  const comments = proposalEventsOf(proposal, 'proposal_commented');
  if (comments.findLast(({ actor }) => actor === origin.actor)?.text === text) return [];
  if (comments.length >= MAX_COMMENTS) {
    throw new PoolError('quota_exceeded', `Proposal ${id} has reached the limit of ${MAX_COMMENTS} comments`);
  }
  return [{ type: 'proposal_commented', proposal: id, text, ...origin }];
}

function requireWaiting(proposal: Proposal, verb: string, now: number): void {
  const status = statusAt(proposal, now);
  if (status === 'pending' || status === 'approved') return;
  const { proposal: id } = proposal.made;
  const remedy = hasBegun(proposal)
    ? `see ippool proposal show ${id}`
    : 'if the change is still wanted, propose it again';
  const text = `The proposal ${id} can no longer be ${verb}, because its status is ${status}: ${remedy}`;
  throw new PoolError('proposal_conflict', text, { proposal: id, status });
}
