import type { Proposal } from '../../client/client.ts';
import type { Concerns } from '../store.ts';

/** The CSS class of each status. Statuses that are not listed are gray. */
const LOOKS: Readonly<Partial<Record<Proposal['status'], string>>> = {
  pending: 'warning',
  done: 'applied',
  failed: 'error',
  half_done: 'error',
};

export function ProposalStatusBadge({ status }: Pick<Proposal, 'status'>) {
  return <small class={`tag status ${LOOKS[status] ?? ''}`}>{status.replace('_', ' ')}</small>;
}

/** Whether an event may change a proposal, or the reason why a proposal is waiting. */
export const concernsProposals: Concerns = ({ type }) =>
  /^(?:proposal|call_|policy_|freeze_|provider_limits)/.test(type);
