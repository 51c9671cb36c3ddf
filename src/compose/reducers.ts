import { AccessReducer, limitsOf } from '../access/reducer.ts';
import { TokenTable } from '../access/token-table.ts';
import { ProviderReducer } from '../drift/observed/reducer.ts';
import { Observed } from '../drift/observed/observed.ts';
import { ProposalReducer } from '../drift/proposals/reducer.ts';
import { ProposalTable } from '../drift/proposals/table.ts';
import { DriftReducer } from '../drift/records/reducer.ts';
import { DriftRecords } from '../drift/records/records.ts';
import { PlanReducer } from '../plan/reducer.ts';
import { PlanTable } from '../plan/plan-table.ts';
import { PoolReducer } from '../pool/reducer.ts';
import { AddressSpace } from '../pool/address-space.ts';
import { HostReducer } from '../system/hosts/reducer.ts';
import { HostTable } from '../system/hosts/table.ts';
import { SystemReducer } from '../system/reducer.ts';
import { SystemState } from '../system/state.ts';
import { Reducers } from '../store/reducers.ts';

/** Returns the reducers of all event families, which apply events to the given states. */
export function allReducers(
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
    new PoolReducer(pool, limitsOf(tokens)),
    new AccessReducer(tokens),
    new SystemReducer(system),
    new PlanReducer(plans),
    new ProviderReducer(observed),
    new DriftReducer(records),
    new ProposalReducer(proposalTable),
    new HostReducer(hosts),
  ]);
}

/** Creates the reducers of a service, together with new states for everything except the given pool. */
export function reducersWithStates(pool: AddressSpace) {
  const [tokens, system, plans] = [new TokenTable(), new SystemState(), new PlanTable()];
  const [observed, records, proposalTable] = [new Observed(), new DriftRecords(), new ProposalTable()];
  const hosts = new HostTable();
  const reducers = allReducers(pool, tokens, system, plans, observed, records, proposalTable, hosts);
  return { reducers, tokens, system, plans, observed, records, proposalTable, hosts };
}
