import type { InstallationOrigin } from '../../../core/installation/events.ts';
import type { AddressSpace } from '../../../core/pool/address-space.ts';
import { reporterEvent } from '../../../core/roster/loss.ts';
import type { Roster } from '../../../core/roster/roster.ts';
import type { DomainEvent } from '../../../core/store/reducers.ts';
import type { HostReported } from '../host-state/events.ts';
import { decideAwaited } from '../host-state/reducer.ts';
import type { HostTable } from '../host-state/table.ts';

/**
 * In the lost changes, an agent may have joined, come back to life, or taken on another network. This returns the reports that add those
 * networks to the agent again, and make them wait for it.
 */
export function decideLostAgents(
  { pool, hosts }: { readonly pool: AddressSpace; readonly hosts: HostTable },
  lost: readonly DomainEvent[],
  origin: InstallationOrigin,
): HostReported[] {
  const reports = lost.filter((event): event is HostReported => event.type === 'host_reported');

  return reports.flatMap(({ name, networks, machine, at, seen_at = at }) => {
    const added = networks.filter((id) => pool.find(id) !== undefined && !hosts.serves(name, id));
    if (added.length === 0) return [];

    // The rest of a lost report may refer to other lost things. The agent sends it again.
    const empty = { name, networks: [], problems: [], ...(machine && { machine }) };
    const stored: Omit<HostReported, 'type' | keyof InstallationOrigin> = hosts.all.get(name)?.report ?? empty;
    const { disputed: _, inventory: _unchanged, ...report } = stored;
    const served = [...new Set([...report.networks, ...added])];
    return { ...report, type: 'host_reported', networks: served, seen_at, restored_at: origin.at, ...origin } as const;
  });
}

/**
 * Returns the events that await a host's agent instead of its hook. If only allocations name a host at the time of a loss, as after an
 * import, ippool assumes that the host runs the hook. If it runs an agent instead, nothing would end the wait for that hook.
 */
export function decideAgentForHook(
  { roster, hosts }: { readonly roster: Roster; readonly hosts: HostTable },
  name: string,
  origin: InstallationOrigin,
): DomainEvent[] {
  const host = hosts.all.get(name);
  const hooks = roster
    .ofHost(name)
    .filter(({ program, status, is_inferred }) => program === 'hook' && status === 'awaited' && is_inferred)
    .filter(({ networks, has_started }) => !has_started && networks?.every((id) => hosts.serves(name, id)));
  if (!host || hooks.length === 0) return [];

  return [...decideAwaited([host], origin.at), ...hooks.map((hook) => reporterEvent(hook, 'heard', origin))];
}
