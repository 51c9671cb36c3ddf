import type { Observed } from '../../../drift/observed/observed.ts';
import type { ProviderProposal } from '../../../drift/proposals/proposal.ts';
import type { ProposalTable } from '../../../drift/proposals/table.ts';
import type { Clock } from '../../core/clock.ts';
import type { Connections } from '../discovery/connections.ts';
import type { Syncs } from '../discovery/syncs.ts';
import type { SerialChanges } from '../../core/serial-changes.ts';

/** What carrying out a proposal takes. */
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
   * Why a proposal that has not changed anything yet is no longer wanted; undefined: it is. It is then withdrawn. Called every
   * second for each approved one, and on the newest state when its first call is decided.
   * It also stops a lost first call from being repeated.
   */
  readonly veto: (proposal: ProviderProposal) => string | undefined;
}
