import { agentWaitOf } from '../../api/wording/reconnect-words.ts';
import type { WaitReasons } from '../../base/wait-words.ts';
import type { PoolEvent } from '../../core/pool/events/events.ts';
import type { RosterEvent } from '../../core/roster/events.ts';
import type { DomainEvent, Reducers } from '../../core/store/reducers.ts';
import type { HostEvent } from '../../features/hypervisors/host-state/events.ts';

/**
 * Returns what new VMs will wait for once a server runs on restored data, or undefined if they will not wait.
 *
 * @param changes the events of {@link Reducers.afterRestore}
 */
export function waitAfterRestore(reducers: Reducers, changes: readonly DomainEvent[]): WaitReasons | undefined {
  const events = changes as readonly (RosterEvent | HostEvent)[];
  const reports = events.filter((event) => event.type === 'host_reported');
  const agents = agentWaitOf(
    reports.map(({ name }) => name),
    reports.flatMap(({ settings = [] }) => settings),
  );
  const reporters = events
    .filter((event) => event.type === 'reporter_set')
    .filter(({ status }) => status === 'awaited');

  const awaited = [...agents.awaited, ...reporters];
  const ids = new Set(events.flatMap((event) => (event.type === 'loss_noticed' ? event.networks : [])));
  return awaited.length + ids.size === 0 ? undefined : { ...agents, awaited, networks: cidrsOf(reducers, ids) };
}

function cidrsOf(reducers: Reducers, ids: ReadonlySet<string>): string[] {
  const cidrs: string[] = [];
  for (const event of reducers.snapshot().events as Iterable<PoolEvent>) {
    if (cidrs.length === ids.size) break;
    if (event.type === 'network_added' && ids.has(event.network)) cidrs.push(event.cidr);
  }
  return cidrs;
}
