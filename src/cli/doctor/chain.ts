// The checks that are the same for every hypervisor.
import { existsSync } from 'node:fs';
import { HOOK_SETTINGS_PATH, installedHookSettings, matchesHookSettings } from '../../agent/hooks/hook-settings.ts';
import { type AgentSettings, hypervisorOf } from '../../agent/settings.ts';
import { bindingLabelOf } from '../setup/record.ts';
import { type Diagnosis, ok, problem } from './diagnosis.ts';

export function repairOf(settings: AgentSettings): string {
  return `run: ippool setup ${hypervisorOf(settings)}`;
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
