import { HostReducer } from '../../src/system/hosts/reducer.ts';
import { HostTable } from '../../src/system/hosts/table.ts';
import { SystemReducer } from '../../src/system/reducer.ts';
import { SystemState } from '../../src/system/state.ts';
import { AccessReducer } from '../../src/access/reducer.ts';
import { TokenTable } from '../../src/access/token-table.ts';
import { ProviderReducer } from '../../src/drift/observed/reducer.ts';
import { Observed } from '../../src/drift/observed/observed.ts';
import { ProposalReducer } from '../../src/drift/proposals/reducer.ts';
import { ProposalTable } from '../../src/drift/proposals/table.ts';
import { DriftReducer } from '../../src/drift/records/reducer.ts';
import { DriftRecords } from '../../src/drift/records/records.ts';
import { PlanReducer } from '../../src/plan/reducer.ts';
import { PlanTable } from '../../src/plan/plan-table.ts';
import type { PoolEvent } from '../../src/pool/events/events.ts';
import { isPoolEvent, PoolReducer } from '../../src/pool/reducer.ts';
import { AddressSpace } from '../../src/pool/address-space.ts';
import { type DomainEvent, Reducers } from '../../src/store/reducers.ts';

/** The registry of all families. */
export function reducersOf(
  pool = new AddressSpace(),
  tokens = new TokenTable(),
  system = new SystemState(),
  plans = new PlanTable(),
  observed = new Observed(),
  records = new DriftRecords(),
  proposalTable = new ProposalTable(),
  hosts = new HostTable(),
): Reducers {
  return new Reducers([
    new PoolReducer(pool),
    new AccessReducer(tokens),
    new SystemReducer(system),
    new PlanReducer(plans),
    new ProviderReducer(observed),
    new DriftReducer(records),
    new ProposalReducer(proposalTable),
    new HostReducer(hosts),
  ]);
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
