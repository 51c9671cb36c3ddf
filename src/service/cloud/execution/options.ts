import type { Observed } from '../../../drift/observed/observed.ts';
import type { ProviderProposal } from '../../../drift/proposals/proposal.ts';
import type { ProposalTable } from '../../../drift/proposals/table.ts';
import type { Clock } from '../../core/clock.ts';
import type { Connections } from '../discovery/connections.ts';
import type { Syncs } from '../discovery/syncs.ts';
import type { SerialChanges } from '../../core/serial-changes.ts';

/** The dependencies for carrying out proposals. */
export interface ExecutionOptions {
  readonly table: ProposalTable;
  readonly observed: Observed;
  readonly connections: Connections;
  readonly syncs: Pick<Syncs, 'notice'>;
  readonly changes: SerialChanges;
  readonly clock: Pick<Clock, 'now' | 'elapsed'>;
  /** Uniform in [0, 1). */
  readonly random: () => number;
  /**
   * Returns the reason to withdraw a proposal that has not changed anything yet, or undefined if the proposal is still wanted. It is
   * called every second for each approved proposal, and again on the newest state when the first call is decided. A veto also keeps a
   * lost first call from being repeated.
   */
  readonly veto: (proposal: ProviderProposal) => string | undefined;
}
