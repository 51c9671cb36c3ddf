/*
 * The faults of a hypervisor that leave its guests without an address or a name, or give them a wrong one, and that its agent cannot see.
 * `status --check` runs these checks. The agent itself reports a stopped dnsmasq, a bridge without an address, and a detached port.
 */
import { HOOKSCRIPT } from '../../features/hypervisors/agent/proxmox/config.ts';
import { type AgentSettings, type Binding, hypervisorOf, usesHook } from '../../features/hypervisors/agent/settings.ts';
import { readAgentStatus } from '../setup/agent-status.ts';
import { isDnsmasqRunning } from '../setup/dnsmasq.ts';
import { isRunnable } from '../setup/files.ts';
import { missingHooks } from '../setup/libvirt/hooks.ts';
import { Libvirtd } from '../setup/libvirt/libvirtd.ts';
import { Programs } from '../setup/programs.ts';
import { Proxmox } from '../setup/proxmox/proxmox.ts';
import { bindingOf, readRecord } from '../setup/record.ts';
import { repairOf } from './chain.ts';
import { type Diagnosis, problem } from './diagnosis.ts';
import { checkFirewallOf } from './firewall/binding.ts';
import { readRules } from './firewall/rules.ts';
import { tryDhcp } from './firewall/trial.ts';
import { checkOffer } from './guests.ts';
import { checkLibvirtNetwork } from './libvirt.ts';

const CHECKS = { hooks: hookFaults, libvirt_network: libvirtNetworkFaults, firewall: firewallFaults } as const;
export type ServingKind = keyof typeof CHECKS;

/** Returns only the problems that a check proves. Without root, a program, or an answer from the hypervisor, it proves none. */
export async function findFaults(
  kind: ServingKind,
  settings: AgentSettings,
  env: NodeJS.ProcessEnv,
): Promise<Diagnosis[]> {
  if (!usesHook(settings) || process.getuid?.() !== 0) return [];
  return (await CHECKS[kind](settings, new Programs(env)).catch(() => [])).filter(isProblem);
}

async function hookFaults(settings: AgentSettings, programs: Programs): Promise<Diagnosis[]> {
  const fault = (path: string, effect: string) =>
    problem('Hooks', `${path} is missing, empty, or not executable, so ${effect}`, repairOf(settings));
  if (hypervisorOf(settings) === 'libvirt')
    return missingHooks().map((path) => fault(path, 'guests can get no address, or that of another VM'));
  const { hook, vms } = await Proxmox.read(programs);
  const isUsed = vms.some(({ options }) => options.hookscript === HOOKSCRIPT);
  return isUsed && !isRunnable(hook) ? [fault(hook, 'guests with the hookscript cannot start, or get no address')] : [];
}

/** Checks only the networks that setup has bound, because one that was bound by hand may work with other options. */
async function libvirtNetworkFaults({ bindings }: AgentSettings, programs: Programs): Promise<Diagnosis[]> {
  const folders = readRecord().segments.map((segment) => bindingOf(segment).dnsmasq);
  const bound = bindings.filter(
    ({ libvirt_network, dnsmasq }) => libvirt_network !== undefined && folders.includes(dnsmasq),
  );
  if (bound.length === 0) return [];
  const active = (await new Libvirtd(programs).networks()).filter(({ live }) => live !== undefined);
  return bound.flatMap((binding) => {
    const network = active.find(({ name }) => name === binding.libvirt_network);
    return network ? checkLibvirtNetwork(network.name, network, binding) : [];
  });
}

async function firewallFaults({ socket, bindings }: AgentSettings, programs: Programs): Promise<Diagnosis[]> {
  const faults: Diagnosis[] = [];
  for (const served of (await readAgentStatus(socket))?.agent.bindings ?? []) {
    const binding = bindings.find(({ dnsmasq }) => dnsmasq === served.dnsmasq);
    if (!binding || served.problem !== null) continue;
    // A busy host can delay the test packets, and a firewall may be reloading, so a fault must show twice.
    if ((await checkFirewallOf(served, programs)).some(isProblem))
      faults.push(...(await checkFirewallOf(served, programs)));
    faults.push(...(await dhcpFaults(binding, programs).catch(() => [])));
  }
  return faults;
}

/** Asking for an offer adds a temporary port to the real bridge, so it only confirms what a copy of the rules has shown. */
async function dhcpFaults(binding: Binding, programs: Programs): Promise<Diagnosis[]> {
  const rules = await readRules(programs);
  if (binding.bridge === undefined || rules.length === 0 || (await tryDhcp(binding.bridge, rules, programs))) return [];
  return isDnsmasqRunning(binding) ? checkOffer(binding, programs) : [];
}

function isProblem({ level }: Diagnosis): boolean {
  return level === 'problem';
}
