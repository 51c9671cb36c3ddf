import { type ProviderAccess, ProviderConnections } from './discovery/connections.ts';
import { type DiscoveryTasks, type DiscoveryUseCases, discoveryUseCases } from './discovery/use-cases.ts';
import { type DriftTasks, type DriftUseCases, driftUseCases } from './drift/use-cases.ts';
import { type ExecutionTasks, type ExecutionUseCases, executionUseCases } from './execution/use-cases.ts';
import { type ProposalTasks, type ProposalUseCases, proposalUseCases } from './proposals/use-cases.ts';
import { type RealizationTasks, type RealizationUseCases, realizationUseCases } from './realization/use-cases.ts';
import type { Core } from '../../../core/engine/core.ts';
import type { CloudOptions } from './options.ts';
import type { AllocationCounters } from '../../../core/allocations/counters.ts';
import type { RenumberingTable } from '../../../core/renumbering/table.ts';
import type { Sightings } from '../../hypervisors/sightings/sightings.ts';
import type { RealizationGuard } from './realization/guard.ts';
import type { DestructionApprovals } from './destructions.ts';
import type { HostLists } from '../../../core/host-lists/host-lists.ts';
import type { Occupancy } from '../../../core/engine/ports/occupied.ts';
import type { Proposal } from '../drift/proposals/proposal.ts';
import { DesiredPool } from './drift/desired.ts';
import { DriftReports } from './drift/reports.ts';
import { OccupiedBlocks } from './drift/occupied-blocks.ts';

export interface CloudUseCases
  extends DiscoveryUseCases, DriftUseCases, ExecutionUseCases, ProposalUseCases, RealizationUseCases {}

export interface CloudTasks extends DiscoveryTasks, DriftTasks, ExecutionTasks, ProposalTasks, RealizationTasks {
  readonly connections: ProviderConnections;
}

interface Parts extends Pick<CloudOptions, 'observed' | 'records' | 'table'> {
  readonly renumberings: RenumberingTable;
  readonly sightings: Sightings;
  readonly guard: RealizationGuard;
  readonly destructions: DestructionApprovals;
  readonly hostLists: HostLists;
  readonly counters: AllocationCounters;
  readonly access: ProviderAccess;
  readonly hasSignIn: boolean;
}

/** Connects discovery, drift, proposals, and their execution. `occupancy` tells other use cases which blocks the providers use. */
export function cloudUseCases(core: Core, parts: Parts): { cases: CloudUseCases & CloudTasks; occupancy: Occupancy } {
  const { observed, records, table, renumberings, guard, destructions, hasSignIn } = parts;
  const connections = new ProviderConnections(parts.access, core.now, core.random);
  const cloud = { ...core, observed, records, table, connections };
  const discoveryCases = discoveryUseCases(cloud, parts.hostLists, parts.counters);

  const desired = new DesiredPool(core.pool);
  const input = { observed, records, desired, realizations: table.realizations, wire: parts.sightings };
  const drift = { ...cloud, desired, destructions, reports: new DriftReports(core, input) };
  const driftCases = driftUseCases(drift);

  const findWait = (proposal: Proposal): string | undefined => executionCases.executor.findWait(proposal);
  const proposalCases = proposalUseCases({ ...cloud, hasSignIn, findWait });
  const { proposals, reviews } = proposalCases;
  const realizationCases = realizationUseCases({ ...drift, renumberings, proposals, guard }, driftCases.drifts);
  const executionCases = executionUseCases({
    ...cloud,
    proposals,
    reviews,
    syncs: discoveryCases.syncs,
    veto: realizationCases.veto,
  });
  return {
    cases: { connections, ...discoveryCases, ...driftCases, ...proposalCases, ...realizationCases, ...executionCases },
    occupancy: new OccupiedBlocks(input),
  };
}
