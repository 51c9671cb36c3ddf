/*
 * After a loss, a note may name an agent that the data does not know. Its networks are unknown, so the roster awaits it in all networks of
 * its realm. That wait ends once the agent has registered its VMs again, and none of their networks is missing.
 */
import type { RosterOrigin, ReporterSet } from '../../../core/roster/events.ts';
import { NO_ORIGIN, reporterEvent } from '../../../core/roster/loss.ts';
import { agentReporterOf } from '../../../core/roster/survey.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { Host } from '../host-state/table.ts';
import type { HostOptions } from './options.ts';

/** Whether this is the first report of an agent that is awaited. The agent must then register its VMs again, as after a restore. */
export function isAwaitedNewcomer(options: HostOptions, name: string): boolean {
  return !options.hosts.all.has(name) && awaitedAgentOn(options, name).length > 0;
}

/** Ends the roster's wait for an agent that has just reported, if its own state protects all addresses of its guests. */
export async function hearNotedAgent(options: HostOptions, scope: Scope, name: string): Promise<void> {
  const { hosts, hostWait, changes } = options;
  if (awaitedAgentOn(options, name).length === 0) return;

  hostWait.noteObstacle(name, obstacleOf(options, name));
  const decide = (origin: RosterOrigin) =>
    hosts.mustRegister(name) || obstacleOf(options, name) !== undefined
      ? []
      : awaitedAgentOn(options, name).map((agent) => reporterEvent(agent, 'heard', origin));
  if (decide(NO_ORIGIN).length > 0) await changes.run(scope, decide);
}

/** Returns the event that keeps a note from before the last loss from bringing back a host that is being deleted. */
export function decideDeletedAgent(
  { hostWait: { site } }: HostOptions,
  { report }: Host,
  origin: RosterOrigin,
): ReporterSet[] {
  const { name, networks, former_networks = [] } = report;
  const agent = agentReporterOf(site, name, [...networks, ...former_networks]);
  if (site.roster.lostAt(agent.realm) === undefined || site.roster.isRetired(name)) return [];
  return [reporterEvent({ ...agent, is_inferred: true }, 'heard', origin)];
}

function awaitedAgentOn({ roster }: HostOptions, name: string): ReporterSet[] {
  return roster.allOfHost(name).filter(({ program, status }) => program === 'agent' && status === 'awaited');
}

/** A dispute protects an address only in a network of its host, so a network that is added later would give the address out. */
function obstacleOf({ hosts, pool }: HostOptions, name: string): string | undefined {
  const networks = hosts.networksOf(name).flatMap((id) => pool.find(id) ?? []);
  const exposed = hosts.all
    .get(name)
    ?.report.disputed?.find(
      ({ vrf, ip }) => !networks.some((each) => each.vrf === vrf && each.offsetOf(ip) !== undefined),
    );
  return exposed && `${exposed.ip} of ${exposed.vm_id} is in no network that its agent serves. Add that network again`;
}
