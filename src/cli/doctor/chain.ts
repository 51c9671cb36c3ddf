// The checks that are the same for every hypervisor.
import { restartDnsmasqCommand } from '../../features/hypervisors/agent/commands.ts';
import {
  HOOK_SETTINGS_PATH,
  hookSettings,
  installedHookSettings,
  matchesHookSettings,
} from '../../features/hypervisors/agent/hooks/hook-settings.ts';
import { type AgentSettings, type Binding, hypervisorOf } from '../../features/hypervisors/agent/settings.ts';
import type { HostInterface } from '../../base/linux/links.ts';
import { shellWord } from '../../base/shell-quote.ts';
import { successorOf } from '../setup/renamed-bridge.ts';
import { bindingLabelOf } from '../setup/record.ts';
import { AGENT_TO_SERVICE, type Diagnosis, doctorOnly, ok, problem } from './diagnosis.ts';

export function repairOf(settings: AgentSettings): string {
  return `run: ippool setup ${hypervisorOf(settings)}`;
}

/** Says that a server does not accept the agent's token, and how to get a new one. */
export function refusedTokenProblem(settings: AgentSettings, server: string): Diagnosis {
  const { token_file } = settings;
  const what = `${server} ${token_file ? `refuses the token in ${token_file}` : 'needs a token, and the agent has none'}`;
  return problem(AGENT_TO_SERVICE, what, `with an admin token in IPPOOL_TOKEN, ${repairOf(settings)}`);
}

/** @param isSetUp false for a binding that was made by hand, whose dnsmasq may listen on another interface */
export function checkBridge(
  binding: Binding,
  links: readonly HostInterface[],
  settings: AgentSettings,
  isSetUp: boolean,
): Diagnosis {
  const { bridge = '', networks = [] } = binding;
  const about = settings.hypervisor === 'proxmox' ? 'Proxmox' : 'libvirt';
  const label = bindingLabelOf(binding);
  const link = links.find(({ name }) => name === bridge);
  if (!link) {
    const successor = isSetUp ? successorOf(binding, links) : undefined;
    if (successor === undefined) {
      return problem(about, `${label} does not exist`, "create it in this host's network configuration");
    }
    const remedy = `if it was renamed, see docs/guides/changed-addresses.md, and ${repairOf(settings)} --bridge ${shellWord(successor)}`;
    return problem(about, `${label} does not exist, and ${successor} has its subnet`, remedy);
  }
  if (isSetUp && !link.isUp) return problem(about, `${label} is down`, `ip link set ${shellWord(bridge)} up`);
  if (isSetUp && link.addresses.length === 0) {
    const remedy = `give it one in ${networks.join(' and ')}, in this host's network configuration`;
    return problem(about, `${label} has no address, so dnsmasq cannot answer there`, remedy);
  }
  return ok(about, `${label} exists`);
}

/** Checks the bridge of a libvirt network, which libvirt still calls active after another program has reset that bridge. */
export function checkNetworkBridge(binding: Binding, links: readonly HostInterface[]): Diagnosis[] {
  const link = links.find(({ name }) => name === binding.bridge);
  const restart = restartDnsmasqCommand(binding);
  if (!link || restart === undefined || (link.isUp && link.addresses.length > 0)) return [];
  const what = `the bridge ${link.name} of ${bindingLabelOf(binding)} ${link.isUp ? 'has lost its address' : 'is down'}`;
  return [problem('libvirt', what, restart)];
}

/** Returns a problem if the hooks' settings differ from the agent's, and undefined if they match. */
export function checkHookSettings(settings: AgentSettings): Diagnosis | undefined {
  const installed = installedHookSettings();
  if (matchesHookSettings(installed, settings)) return undefined;
  const finding = problem('Hooks', `${HOOK_SETTINGS_PATH} does not match the agent's settings`, repairOf(settings));
  // A file that only has further lines, such as comments, works.
  const [, ...wanted] = hookSettings(settings).trimEnd().split('\n');
  return wanted.every((line) => installed.split('\n').includes(line)) ? doctorOnly('advice', finding) : finding;
}
