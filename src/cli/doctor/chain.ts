// The checks that are the same for every hypervisor.
import { existsSync } from 'node:fs';
import {
  HOOK_SETTINGS_PATH,
  installedHookSettings,
  matchesHookSettings,
} from '../../features/hypervisors/agent/hooks/hook-settings.ts';
import { type AgentSettings, hypervisorOf } from '../../features/hypervisors/agent/settings.ts';
import { bindingLabelOf } from '../setup/record.ts';
import { AGENT_TO_SERVICE, type Diagnosis, ok, problem } from './diagnosis.ts';

export function repairOf(settings: AgentSettings): string {
  return `run: ippool setup ${hypervisorOf(settings)}`;
}

/** Says that a server does not accept the agent's token, and how to get a new one. */
export function refusedTokenProblem(settings: AgentSettings, server: string): Diagnosis {
  const { token_file } = settings;
  const what = `${server} ${token_file ? `refuses the token in ${token_file}` : 'needs a token, and the agent has none'}`;
  return problem(AGENT_TO_SERVICE, what, `with an admin token in IPPOOL_TOKEN, ${repairOf(settings)}`);
}

export function checkBridge(about: string, bridge: string): Diagnosis {
  const label = bindingLabelOf({ bridge });
  if (existsSync(`/sys/class/net/${bridge}`)) return ok(about, `${label} exists`);
  return problem(about, `${label} does not exist`, "create it in this host's network configuration");
}

/** Returns a problem if the hooks' settings differ from the agent's, and undefined if they match. */
export function checkHookSettings(settings: AgentSettings): Diagnosis | undefined {
  if (matchesHookSettings(installedHookSettings(), settings)) return undefined;
  return problem('Hooks', `${HOOK_SETTINGS_PATH} does not match the agent's settings`, repairOf(settings));
}
