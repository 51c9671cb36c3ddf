import { PoolError } from '../../../../base/errors.ts';
import type { DriftOrigin } from '../../../observed/records/events.ts';
import { isContradiction, isSameAction, isSameTarget } from './conflict.ts';
import type { ProposalMade } from './events.ts';
import type { PolicyTerms } from './policy-events.ts';
import { policyTermsOf } from './policy.ts';
import { hasBegun, isOverdue, type Proposal } from './proposal.ts';
import type { ProposalTable } from './table.ts';

/** A proposal before the policies have been applied to it. */
export type ProposalDraft = Omit<ProposalMade, keyof PolicyTerms | keyof DriftOrigin | 'type'>;

export interface ProposalDecision {
  /** One proposal for each draft, in the same order: either a new proposal, or an equivalent one that is already open. */
  readonly proposals: readonly Proposal[];
  /** The events that create the new proposals. */
  readonly events: ProposalMade[];
}

/** Open proposals are limited because each new proposal is compared with all of them, and one event may list them all. */
const MAX_OPEN = 1000;

/**
 * Turns drafts into proposals, all or none. Call it once per commit, and only while no other commit to the table is in flight.
 *
 * @throws PoolError `proposal_conflict` if a draft contradicts an open proposal or another draft; `quota_exceeded`
 */
export function decidePropose(
  table: ProposalTable,
  drafts: readonly ProposalDraft[],
  origin: DriftOrigin,
): ProposalDecision {
  const open = [...table.open.values()].filter((proposal) => !isOverdue(proposal, origin.at));
  const events: ProposalMade[] = [];

  const proposals = drafts.map((draft) => {
    const find = (test: typeof isSameAction) =>
      open.find((proposal) => test(proposal.made.action, draft.action) && !isOutdated(proposal, draft));
    const equal = find(isSameAction);
    if (equal) return equal;

    const rival = find(isContradiction);
    if (rival) throw contradiction(rival.made);
    if (open.length >= MAX_OPEN) {
      const text = `The limit of ${MAX_OPEN} open proposals is reached: approve, reject, or withdraw some first (ippool proposal list)`;
      throw new PoolError('quota_exceeded', text);
    }

    const made = {
      type: 'proposal_made',
      ...draft,
      ...policyTermsOf(table.policies, draft, origin.at),
      ...origin,
    } as const;
    const proposal = { made, events: [] };
    events.push(made);
    open.push(proposal);
    return proposal;
  });

  return { proposals, events };
}

/** A proposal that was made for earlier settings of the same provider will never begin, so it does not block a new draft. */
function isOutdated(proposal: Proposal, draft: ProposalDraft): boolean {
  const { made } = proposal;
  if (made.action.provider !== draft.action.provider || hasBegun(proposal)) return false;
  return !isSameTarget(made, draft.target);
}

function contradiction({ proposal, description }: ProposalMade): PoolError {
  const text = `This conflicts with the open proposal ${proposal} (${description}): withdraw that proposal, or wait until it has ended`;
  return new PoolError('proposal_conflict', text, { proposal });
}
