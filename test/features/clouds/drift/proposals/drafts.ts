import type { DeleteSubnet } from '../../../../../src/features/clouds/drift/action.ts';
import {
  decidePropose,
  type ProposalDraft,
} from '../../../../../src/features/clouds/drift/proposals/decide-proposal.ts';
import type { Action, ProposalEvent } from '../../../../../src/features/clouds/drift/proposals/events.ts';
import type { ProposalTable } from '../../../../../src/features/clouds/drift/proposals/table.ts';

export const PLACE = { provider: 'aws', account: 'aws:1', region: 'north' };

export const originAt = (at: number) => ({ at, actor: 'test', request_id: 'r' });

export function deletionOf(subnet: string, more: Partial<DeleteSubnet> = {}): DeleteSubnet {
  return { kind: 'delete_subnet', ...PLACE, subnet, cidr: '10.0.0.0/24', ...more };
}

export function draftOf(proposal: string, action: Action = deletionOf(proposal)): ProposalDraft {
  return { proposal, action, target: { provider_type: 'aws', settings: {} }, description: '', calls: [], token: '' };
}

/** Applies events, and returns their types. */
export function commit(table: ProposalTable, events: readonly ProposalEvent[]): string[] {
  for (const event of events) table.apply(event);
  return events.map(({ type }) => type);
}

/** Makes proposals that delete the subnets with their ids. */
export function propose(table: ProposalTable, ids: readonly string[], at = 0): void {
  commit(
    table,
    decidePropose(
      table,
      ids.map((id, n) => draftOf(id, deletionOf(id, { cidr: `10.${n >> 8}.${n & 255}.0/24` }))),
      originAt(at),
    ).events,
  );
}

/** Records the intent of its first call. */
export function begin(table: ProposalTable, proposal: string): void {
  table.apply({ type: 'call_begun', proposal, call: 1, provider: 'aws', operation: 'DeleteSubnet', ...originAt(0) });
}
