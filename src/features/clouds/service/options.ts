import type { Core } from '../../../core/engine/core.ts';
import type { Observed } from '../../observed/observed.ts';
import type { DriftRecords } from '../../observed/records/records.ts';
import type { ProposalTable } from '../drift/proposals/table.ts';
import type { ProviderConnections } from './discovery/connections.ts';

/** The dependencies that discovery, drift, proposals, realization, and execution share. */
export interface CloudOptions extends Core {
  readonly observed: Observed;
  readonly records: DriftRecords;
  readonly table: ProposalTable;
  readonly connections: ProviderConnections;
}
