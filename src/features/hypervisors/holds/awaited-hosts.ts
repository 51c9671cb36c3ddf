// The agents' part in the wait after a loss; see core/host-lists/host-wait.ts.
import { agentWaitOf } from '../../../api/wording/reconnect-words.ts';
import { PoolError } from '../../../base/errors.ts';
import {
  awaitedHostsOf,
  type AwaitedProgram,
  describeAwaited,
  LOSS,
  MAX_LISTED_HOSTS,
  waitProblemOf,
  type WaitReasons,
  waitRemedyOf,
} from '../../../base/wait-words.ts';
import type { AwaitedAgents } from '../../../core/host-lists/host-wait.ts';
import type { HostResumed } from '../host-state/events.ts';
import { decideAwaited } from '../host-state/reducer.ts';
import type { HostTable } from '../host-state/table.ts';

export function awaitedAgentsOf(hosts: HostTable): AwaitedAgents {
  return {
    isAnyIn: (id) => hosts.awaitsAnyIn([{ id }]),
    reasonsIn: (network) =>
      reasonsOf(hosts, network === undefined ? hosts.namesAwaited : hosts.namesAwaitedIn(network)),
    decideLoss: (includes, at) =>
      decideAwaited(hosts.all.values(), at).filter(
        ({ networks, former_networks = [] }) =>
          networks.length > 0 && [...networks, ...former_networks].every(includes),
      ),
    decideResume: (names, origin) =>
      names
        .filter((name) => hosts.isAwaited(name))
        .map((name): HostResumed => ({ type: 'host_resumed', name, ...origin })),
  };
}

/** The error for a new address in a network whose agents have not all registered their VMs again. */
export function awaitedError(hosts: HostTable, network: string): PoolError {
  const names = hosts.namesAwaitedIn(network).toSorted();
  const reasons = reasonsOf(hosts, names);
  return new PoolError('agents_pending', `${waitProblemOf(reasons)}. ${waitRemedyOf(reasons)}`, {
    network,
    hosts: names,
  });
}

/** The error for the start of a VM in such a network. @param awaited the agents on whose hosts the VM may be running */
export function awaitedStartError(hosts: HostTable, network: string, awaited: readonly AwaitedProgram[]): PoolError {
  const names = awaitedHostsOf(awaited);
  const reasons = { ...reasonsOf(hosts, names), awaited };
  const problem = `${LOSS}. It has not heard from ${describeAwaited(reasons.awaited)} since, so this VM may be running there`;
  return new PoolError('agents_pending', `${problem}. ${waitRemedyOf(reasons)}`, {
    network,
    hosts: names.slice(0, MAX_LISTED_HOSTS),
  });
}

function reasonsOf(hosts: HostTable, names: readonly string[]): WaitReasons {
  // The roster may await an agent that the data lacks. That host most likely has the same hypervisor as the others.
  const examples = names.some((name) => hosts.all.has(name)) ? names : [...hosts.all.keys().take(1)];
  return agentWaitOf(
    names,
    examples.flatMap((name) => hosts.all.get(name)?.report.settings ?? []),
  );
}
