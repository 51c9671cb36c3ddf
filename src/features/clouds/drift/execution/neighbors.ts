import { doActionsOverlap } from '../proposals/conflict.ts';
import type { Action } from '../proposals/events.ts';
import { type Proposal, proposalEndOf, proposalStatusOf } from '../proposals/proposal.ts';
import type { ProposalTable } from '../proposals/table.ts';
import { mayHaveChanged } from './attempts.ts';
import type { ExecutionSituation } from './step.ts';
import { LAG_MS, UNKNOWN_MS } from './timing.ts';

/**
 * Returns an open proposal for the same subnet that must end before this one begins. Either it may already have changed the provider, or
 * it is older and is approved or running.
 */
export function findPredecessor({ open }: ProposalTable, { made }: Proposal): Proposal | undefined {
  let isOlder = true;
  for (const other of open.values()) {
    if (other.made.proposal === made.proposal) {
      isOlder = false;
    } else if (isSameSubnet(made.action, other.made.action)) {
      if (mayHaveChanged(other) || (isOlder && proposalStatusOf(other) !== 'pending')) return other;
    }
  }
  return undefined;
}

/**
 * Checks the ended proposals that may have changed the same subnet. `isInDoubt` is set if one ended so recently that a read may not show
 * its change yet, and `isSequel` if one was left half done.
 *
 * @param now milliseconds since 1970
 */
export function aftermathOf(
  { all }: ProposalTable,
  action: Action,
  now: number,
): Pick<ExecutionSituation, 'isInDoubt' | 'isSequel'> {
  let isInDoubt = false;
  let isSequel = false;
  for (const other of all.values()) {
    const end = isSameSubnet(action, other.made.action) ? proposalEndOf(other) : undefined;
    if (!end || !mayHaveChanged(other)) continue;
    const isHalfDone = end.status === 'half_done';
    isInDoubt ||= now - end.at < (isHalfDone ? UNKNOWN_MS : LAG_MS);
    isSequel ||= isHalfDone;
  }
  return { isInDoubt, isSequel };
}

/** Counts the half-done proposals that nobody has commented on since they ended, and whose subnet has no later successful proposal. */
export function countUnattended({ all }: ProposalTable): number {
  let unattended: Action[] = [];
  for (const proposal of all.values()) {
    const { made, events } = proposal;
    const status = proposalEndOf(proposal)?.status;
    if (status === 'done') unattended = unattended.filter((action) => !isSameSubnet(action, made.action));
    if (status !== 'half_done') continue;
    const last = events.findLast(({ type }) => type === 'proposal_ended' || type === 'proposal_commented');
    if (last?.type === 'proposal_ended') unattended.push(made.action);
  }
  return unattended.length;
}

/**
 * Whether two actions concern the same subnet. A subnet has no ID until it is created, so a creation is matched by its mark or CIDR. The
 * provider's name is ignored, because two providers may reach the same account.
 */
function isSameSubnet(first: Action, second: Action): boolean {
  if (first.provider === undefined || second.provider === undefined) return false;
  if (first.account !== second.account || first.region !== second.region) return false;
  if (first.kind !== 'create_subnet' && second.kind !== 'create_subnet') return first.subnet === second.subnet;
  if (first.mark === second.mark) return true;
  const isApart = first.kind === 'create_subnet' && second.kind === 'create_subnet' && first.parent !== second.parent;
  return !isApart && (first.kind === second.kind ? first.cidr === second.cidr : doActionsOverlap(first, second));
}
