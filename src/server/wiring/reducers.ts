import { AccessReducer, limitsOf } from '../../core/access/reducer.ts';
import { TokenTable } from '../../core/access/token-table.ts';
import { ProviderReducer } from '../../features/observed/reducer.ts';
import { Observed } from '../../features/observed/observed.ts';
import { ProposalReducer } from '../../features/clouds/drift/proposals/reducer.ts';
import { ProposalTable } from '../../features/clouds/drift/proposals/table.ts';
import { DriftReducer } from '../../features/observed/records/reducer.ts';
import { DriftRecords } from '../../features/observed/records/records.ts';
import { PlanReducer } from '../../features/ipam/plan/reducer.ts';
import { PlanTable } from '../../features/ipam/plan/plan-table.ts';
import { PoolReducer } from '../../core/pool/reducer.ts';
import { AddressSpace } from '../../core/pool/address-space.ts';
import { HostReducer } from '../../features/hypervisors/host-state/reducer.ts';
import { HostTable } from '../../features/hypervisors/host-state/table.ts';
import { InstallationReducer } from '../../core/installation/reducer.ts';
import { InstallationState } from '../../core/installation/state.ts';
import { RosterReducer } from '../../core/roster/reducer.ts';
import { Roster } from '../../core/roster/roster.ts';
import { Reducers } from '../../core/store/reducers.ts';

/** Returns the reducers of all event families, which apply events to the given states. */
export function allReducers(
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
    new PoolReducer(pool, limitsOf(tokens)),
    new AccessReducer(tokens),
    new InstallationReducer(installation),
    new PlanReducer(plans),
    new ProviderReducer(observed),
    new DriftReducer(records),
    new ProposalReducer(proposalTable),
    new HostReducer(hosts),
    new RosterReducer({ roster, pool, tenants: tokens.tenants, agents: hosts }),
  ];
  return new Reducers(families, allReducers);
}

/** Creates the reducers of a service, together with new states for everything except the given pool. */
export function reducersWithStates(pool: AddressSpace) {
  const tokens = new TokenTable();
  const installation = new InstallationState();
  const plans = new PlanTable();
  const observed = new Observed();
  const records = new DriftRecords();
  const proposalTable = new ProposalTable();
  const hosts = new HostTable();
  const roster = new Roster();
  const reducers = allReducers(pool, tokens, installation, plans, observed, records, proposalTable, hosts, roster);
  return { reducers, tokens, installation, plans, observed, records, proposalTable, hosts, roster };
}
