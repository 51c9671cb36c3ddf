import { join } from 'node:path';
import {
  type AgentSettings,
  type Binding,
  DEFAULT_SETTINGS_FILE,
  serversOf,
} from '../../features/hypervisors/agent/settings.ts';
import { type AgentSocketStatus, isOtherRelease, readAgentStatus } from './agent-status.ts';
import { hasDedicatedDomain } from './domain.ts';
import { changedAt, jsonText, readTextIfExists, writeSteps } from './files.ts';
import { poll } from './poll.ts';
import type { Programs } from './programs.ts';
import { AGENT_UNIT } from './shipped.ts';
import type { SetupStep } from './steps.ts';
import { hasSystemd, SystemdUnit } from './systemd.ts';
import { requireRunnable } from './unit-program.ts';

const WAIT_MS = 60_000;

export function agentUnit(programs: Programs): SystemdUnit {
  return new SystemdUnit('ippool-agent.service', AGENT_UNIT, programs);
}

export async function restartRunningAgent(programs: Programs): Promise<void> {
  const unit = agentUnit(programs);
  if (hasSystemd() && (await unit.shouldRun())) await unit.launchStep('Restart').run();
}

/**
 * Returns the steps that write the agent's settings, and start or restart the agent.
 *
 * @param hasNewAccess whether earlier steps change the agent's token, CA, or capabilities
 */
export async function agentSteps(
  settings: AgentSettings,
  hasNewAccess: boolean,
  programs: Programs,
): Promise<SetupStep[]> {
  const writes = writeSteps(DEFAULT_SETTINGS_FILE, jsonText(settings));
  const status = await readAgentStatus(settings.socket);
  const hasNewSettings = hasNewAccess || writes.length > 0 || hasOldSettings(settings);
  const isOutdated = hasNewSettings || (status !== undefined && isOtherRelease(status));
  const starts: SetupStep[] = [];
  if (hasSystemd()) {
    const unit = agentUnit(programs);
    const installs = unit.installSteps();
    starts.push(...installs, ...(await unit.startSteps(isOutdated || installs.length > 0)));
    if (starts.length > 0) await requireRunnable(unit, programs);
  } else if (!status) {
    starts.push({
      text: 'Have your service manager run this as root, at every boot and before VMs start: ippool agent',
    });
  } else if (isOutdated) {
    const purpose = hasNewSettings ? 'reads its new settings' : 'runs the installed release';
    starts.push({ text: `Restart ippool agent, so that it ${purpose}` });
  }

  const isReady = starts.length === 0 && settings.bindings.every(isConfigured);
  return [...writes, ...starts, ...(isReady ? [] : [connectionStep(settings)])];
}

export function connectionStep(settings: AgentSettings): Required<SetupStep> {
  const run = () =>
    waitFor(settings, ({ is_connected, problems, bindings }) => {
      if (is_connected && settings.bindings.every(isConfigured)) return undefined;
      return (
        problems[0] ??
        bindings.find(({ problem }) => problem)?.problem ??
        `The agent has not reached ${serversOf(settings).join(' or ')}`
      );
    });
  return { text: 'Wait until the agent has reached the service', run };
}

/** Returns a step that waits until the agent reports no problem with these dnsmasqs. The agent tests each one with a query. */
export function confirmationStep(settings: AgentSettings, folders: readonly string[]): SetupStep {
  const run = () =>
    waitFor(settings, ({ bindings }) => {
      return bindings.find(({ dnsmasq, problem }) => problem && folders.includes(dnsmasq))?.problem ?? undefined;
    });
  return { text: 'Check that dnsmasq answers', run };
}

/** Whether the agent has written a `dhcp-range` for each network, and the dedicated domain. dnsmasq reads them only when it starts. */
function isConfigured(binding: Binding): boolean {
  const { dnsmasq, networks = [] } = binding;
  const config = readTextIfExists(join(dnsmasq, 'ippool.conf')) ?? '';
  return (config.match(/^dhcp-range=/gm) ?? []).length >= networks.length && hasDedicatedDomain(binding);
}

/** Whether the agent's settings, token, or CA have changed since it started. The time of its socket file shows when that was. */
export function hasOldSettings({ socket, token_file = '', ca_file = '' }: AgentSettings): boolean {
  return [DEFAULT_SETTINGS_FILE, token_file, ca_file].some((path) => changedAt(path) > changedAt(socket));
}

/** Polls the agent's status until `problemIn` returns undefined, and throws the last problem after a timeout. */
async function waitFor(
  { socket }: AgentSettings,
  problemIn: (status: AgentSocketStatus['agent']) => string | undefined,
): Promise<void> {
  const problem = await poll(WAIT_MS, async () => {
    const status = await readAgentStatus(socket);
    return status ? problemIn(status.agent) : `Nothing answers at ${socket}`;
  });
  if (problem !== undefined) throw new Error(problem);
}
