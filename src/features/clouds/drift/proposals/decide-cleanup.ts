import { DAY_MS, HOUR_MS } from '../../../../base/time-units.ts';
import type { DriftOrigin } from '../../../observed/records/events.ts';
import type { ProposalEvent } from './events.ts';
import { hasBegun, isOverdue, proposalEndOf } from './proposal.ts';
import type { ProposalTable } from './table.ts';

/** How long a proposal is kept after it has ended, in milliseconds. The audit log keeps it for longer. */
const KEEP_MS = 30 * DAY_MS;
/** The maximum number of ended proposals to keep in each of three groups: never begun, half done, and all others. */
const MAX_KEPT = 1000;
/** The maximum number of proposals to expire in one commit, so that the commit fits into one record of a cluster's log. */
const BATCH = 100;

/** Decides which proposals have expired, and which are forgotten. Repeat it until it returns no event. */
export function decideCleanup(table: ProposalTable, origin: DriftOrigin): ProposalEvent[] {
  const events = [...table.open.values()]
    .filter((proposal) => isOverdue(proposal, origin.at))
    .slice(0, BATCH)
    .map(({ made }): ProposalEvent => ({
      type: 'proposal_ended',
      proposal: made.proposal,
      status: 'expired',
      ...origin,
    }));
  const proposals = findSurplus(table, origin.at).slice(0, MAX_KEPT);
  return proposals.length > 0 ? [...events, { type: 'proposals_forgotten', proposals, ...origin }] : events;
}

/**
 * Returns the IDs of the ended proposals to forget. Each group has its own limit, so that withdrawing many proposals cannot push out the
 * proposals that have sent calls to a provider.
 */
function findSurplus(table: ProposalTable, now: number): string[] {
  const ends = [...table.all.values()].flatMap((proposal) => {
    const end = proposalEndOf(proposal);
    return end
      ? [{ end, group: end.status === 'half_done' ? 'half done' : hasBegun(proposal) ? 'sent' : 'unsent' }]
      : [];
  });
  const counts = new Map<string, number>();
  return ends
    .reverse()
    .sort((a, b) => b.end.at - a.end.at)
    .filter(({ end, group }) => {
      const count = (counts.get(group) ?? 0) + 1;
      counts.set(group, count);
      // The hourly limit of changes counts these proposals, so they must be kept. That limit also bounds their number.
      if (group !== 'unsent' && now - end.at < HOUR_MS) return false;
      // A half-done proposal needs an operator, so it is never removed because of its age.
      return count > MAX_KEPT || (end.status !== 'half_done' && end.at + KEEP_MS <= now);
    })
    .map(({ end }) => end.proposal);
}
