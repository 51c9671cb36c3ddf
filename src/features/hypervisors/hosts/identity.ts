import { isSameMachine } from '../../../api/values/machine.ts';
import { PoolError } from '../../../base/errors.ts';
import type { HostReported, RefusedMachine } from '../host-state/events.ts';
import type { Host } from '../host-state/table.ts';
import type { Origin } from '../../../core/pool/events/events.ts';
import { shellWord } from '../../../base/shell-quote.ts';
import { HOUR_MS } from '../../../base/time-units.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { HostOptions } from './options.ts';

/** The minimum interval between two stored records of a refused machine's requests; milliseconds. */
const STORE_MS = 60_000;
/** A refused machine counts as a problem for this long after its last stored request. Agents report every 30 s. Milliseconds. */
const FORGET_MS = STORE_MS + 90_000;
/**
 * How long `host replace` can still accept a refused machine; milliseconds. A joining machine asks only once, and its join secret lasts an
 * hour. If the registered machine keeps reporting, the refusal is dropped earlier, after {@link FORGET_MS}.
 */
const REPLACE_MS = HOUR_MS;

/** The agent that sends a request. Other programs may send only the name of the host. */
export interface CallingAgent {
  readonly host: string;
  readonly version?: string | undefined;
  /** The fingerprints that identify the agent's machine; see {@link isSameMachine}. */
  readonly machine?: readonly string[] | undefined;
  /** See notes.ts. */
  readonly notes?: readonly string[] | undefined;
}

/**
 * Refuses a request from another machine than the registered one. Call it while deciding, inside {@link recordingConflicts}.
 *
 * @throws PoolError `host_conflict`
 */
export function refuseOtherMachine(host: Host | undefined, agent: CallingAgent): void {
  if (!isOtherMachine(host, agent)) return;
  // Until the registered machine has reported after a restore, its registration comes only from the backup, so the message says so.
  const is_restored = host?.report.restored_at !== undefined && !host.report.disputed;
  const text =
    `Another machine is registered as host ${agent.host}${is_restored ? ' in the data from before the loss' : ''}. ` +
    'If this machine is a clone, give it its own host name and token. ' +
    `If it replaces that machine, run ippool host replace ${shellWord(agent.host)}`;
  throw new PoolError('host_conflict', text, { host: agent.host, ...(is_restored && { is_restored }) });
}

/** Runs the request of an agent. If its machine is refused, this stores the fact, so that every node can report it. */
export async function recordingConflicts<T>(
  { hosts, changes }: HostOptions,
  scope: Scope,
  agent: CallingAgent,
  request: () => Promise<T>,
): Promise<T> {
  try {
    return await request();
  } catch (error) {
    if (!(error instanceof PoolError) || error.code !== 'host_conflict') throw error;
    // The agent must learn of the conflict even if the store is full or unavailable. Its next request stores it.
    await changes.run(scope, (origin) => decideRefusal(hosts.all.get(agent.host), agent, origin)).catch(() => []);
    throw error;
  }
}

/** Returns the machine that was recently refused for using this host's name, if any. @param now milliseconds since 1970 */
export function refusedMachineOf({ report: { refused }, death }: Host, now: number): RefusedMachine | undefined {
  return refused && !death && now - refused.at <= FORGET_MS ? refused : undefined;
}

/** The problem that an operator sees while a machine is being refused. */
export function conflictProblem(name: string): string {
  return (
    `Another machine also reports as ${name}, and is refused. If it is a clone, give it its own host name and token. ` +
    `If it replaces the registered machine, run ippool host replace ${shellWord(name)}`
  );
}

/** Registers the refused machine as the host. @throws PoolError `invalid_request` if no machine was refused recently */
export function decideReplacement(host: Host, origin: Origin): HostReported {
  const { name, refused } = host.report;
  if (!refused || host.death || origin.at - refused.at > REPLACE_MS) {
    const text = host.death
      ? `Host ${name} was declared dead, so it accepts any machine: start the agent on the new one`
      : `No other machine has reported as ${name} recently: start the agent on the new machine or repeat its setup, and try again`;
    throw new PoolError('invalid_request', text, { field: 'host', host: name });
  }
  // Drop the record of the refusal, and the fields that describe the previous machine.
  const { refused: _refused, version: _version, kept: _kept, missing: _missing, ...report } = host.report;
  return { ...report, machine: refused.machine, seen_at: refused.at, ...origin };
}

function isOtherMachine(host: Host | undefined, { machine }: CallingAgent): boolean {
  const known = host?.death ? undefined : host?.report.machine;
  return known !== undefined && machine !== undefined && !isSameMachine(known, machine);
}

function decideRefusal(host: Host | undefined, agent: CallingAgent, origin: Origin): HostReported[] {
  const { machine } = agent;
  if (!host || !machine || !isOtherMachine(host, agent)) return [];
  const { inventory: _unchanged, ...report } = host.report;
  const { refused, seen_at = report.at } = report;
  if (refused && isSameMachine(refused.machine, machine) && origin.at - refused.at < STORE_MS) return [];
  return [{ ...report, refused: { machine, at: origin.at }, seen_at, ...origin }];
}
