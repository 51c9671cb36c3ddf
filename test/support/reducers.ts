import { HostReducer } from '../../src/features/hypervisors/host-state/reducer.ts';
import { HostTable } from '../../src/features/hypervisors/host-state/table.ts';
import { InstallationReducer } from '../../src/core/installation/reducer.ts';
import { InstallationState } from '../../src/core/installation/state.ts';
import { AccessReducer } from '../../src/core/access/reducer.ts';
import { TokenTable } from '../../src/core/access/token-table.ts';
import { ProviderReducer } from '../../src/features/observed/reducer.ts';
import { Observed } from '../../src/features/observed/observed.ts';
import { ProposalReducer } from '../../src/features/clouds/drift/proposals/reducer.ts';
import { ProposalTable } from '../../src/features/clouds/drift/proposals/table.ts';
import { DriftReducer } from '../../src/features/observed/records/reducer.ts';
import { DriftRecords } from '../../src/features/observed/records/records.ts';
import { PlanReducer } from '../../src/features/ipam/plan/reducer.ts';
import { PlanTable } from '../../src/features/ipam/plan/plan-table.ts';
import type { PoolEvent } from '../../src/core/pool/events/events.ts';
import { isPoolEvent, PoolReducer } from '../../src/core/pool/reducer.ts';
import { AddressSpace } from '../../src/core/pool/address-space.ts';
import { RosterReducer } from '../../src/core/roster/reducer.ts';
import { Roster } from '../../src/core/roster/roster.ts';
import { type DomainEvent, Reducers } from '../../src/core/store/reducers.ts';

/** The registry of all families. */
export function reducersOf(
  pool = new AddressSpace(),
  tokens = new TokenTable(),
  installation = new InstallationState(),
  plans = new PlanTable(),
  observed = new Observed(),
  records = new DriftRecords(),
  proposalTable = new ProposalTable(),
  hosts = new HostTable(),
  roster = new Roster(),
): Reducers {
  const families = [
    new PoolReducer(pool),
    new AccessReducer(tokens),
    new InstallationReducer(installation),
    new PlanReducer(plans),
    new ProviderReducer(observed),
    new DriftReducer(records),
    new ProposalReducer(proposalTable),
    new HostReducer(hosts),
    new RosterReducer({ roster, pool, tenants: tokens.tenants, agents: hosts }),
  ];
  return new Reducers(families, reducersOf);
}

/** A registry that accepts every event of the pool whatever came before it, and has a given snapshot. */
export function acceptingReducers(snapshot: () => Iterable<PoolEvent> = () => []): Reducers {
  const reducer = new PoolReducer();
  return new Reducers([
    {
      name: reducer.name,
      types: reducer.types,
      offline: reducer.offline,
      snapshot,
      export: () => ({}),
      violation: () => undefined,
      apply: () => undefined,
      requirementsOf: () => ({ claims: [], changes: [] }),
      claimed: { allocatedIn: () => undefined, isOwned: () => false, leftOf: () => undefined },
    },
  ]);
}

/** The events of a delivery, for tests in which only the pool commits. */
export function poolEvents(events: readonly DomainEvent[]): PoolEvent[] {
  return events.map((event) => {
    if (!isPoolEvent(event)) throw new Error(`${event.type} is not an event of the pool`);
    return event;
  });
}
