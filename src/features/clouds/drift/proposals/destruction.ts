import type { DriftOrigin } from '../../../observed/records/events.ts';
import { canonicalJson } from './conflict.ts';
import { decidePropose, type ProposalDraft } from './decide-proposal.ts';
import type { ProposalEvent } from './events.ts';
import { isOverdue, type Proposal, proposalStatusOf } from './proposal.ts';
import type { ProposalTable } from './table.ts';
import type { Destruction } from '../../../../core/engine/ports/approvals.ts';

/** Returns the open proposal for a destruction, regardless of how many allocations it covers. @param now milliseconds since 1970 */
export function findOpen(
  table: ProposalTable,
  { kind, subject }: Pick<Destruction, 'kind' | 'subject'>,
  now: number,
): Proposal | undefined {
  return [...table.open.values()].find((proposal) => {
    const { action } = proposal.made;
    return action.kind === kind && action.subject === subject && !isOverdue(proposal, now);
  });
}

/** Whether a proposal is approved and covers everything that this destruction would remove. */
export function isApprovalOf(proposal: Proposal, destruction: Destruction): boolean {
  return proposalStatusOf(proposal) === 'approved' && isCovered(destruction, proposal);
}

/**
 * Proposes a destruction, unless an open proposal already covers it. If the destruction has changed, a new proposal replaces the old one,
 * whose approvals are lost.
 */
export function decideProposeDestruction(
  table: ProposalTable,
  draft: ProposalDraft & { readonly action: Destruction },
  origin: DriftOrigin,
): { readonly proposal: Proposal; readonly events: ProposalEvent[] } {
  const open = findOpen(table, draft.action, origin.at);
  if (open && isCovered(draft.action, open)) return { proposal: open, events: [] };
  const { proposals, events } = decidePropose(table, [draft], origin);
  const reason = `More, or something else, would be lost by now: see ${draft.proposal}`;
  const replaced = open ? decideEnd(table, open, { status: 'withdrawn', reason }, origin) : [];
  return { proposal: proposals[0] as Proposal, events: [...replaced, ...events] };
}

/** Ends a proposal whose destruction has happened, so that its approval cannot be used again. */
export function decideSpend(table: ProposalTable, proposal: Proposal, origin: DriftOrigin): ProposalEvent[] {
  return proposalStatusOf(proposal) === 'approved'
    ? decideEnd(table, proposal, { status: 'done' }, origin)
    : decideEnd(table, proposal, { status: 'withdrawn', reason: 'It needed no approval any more' }, origin);
}

function decideEnd(
  table: ProposalTable,
  { made: { proposal } }: Proposal,
  outcome: { readonly status: 'done' | 'withdrawn'; readonly reason?: string },
  origin: DriftOrigin,
): ProposalEvent[] {
  return table.open.has(proposal) ? [{ type: 'proposal_ended', proposal, ...outcome, ...origin }] : [];
}

/**
 * Whether a proposal covers a destruction: the destruction may have become smaller, but must otherwise be the same. A proposal of unknown
 * size was made for a deleted network, and does not cover an existing one.
 */
function isCovered({ size, ...rest }: Destruction, { made: { action } }: Proposal): boolean {
  if (action.provider !== undefined) return false;
  const { size: most, ...approved } = action;
  return (
    canonicalJson(rest) === canonicalJson(approved) &&
    (size === undefined || most === undefined ? size === most : size <= most)
  );
}
