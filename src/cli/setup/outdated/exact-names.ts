// Before version 0.4.0, the agent did not serve a NIC that reaches a binding's VLAN by another name, such as an SDN vnet. Such a guest
// got its address from somewhere else, and an upgrade must not change that address.
import { ProxmoxFiles } from '../../../features/hypervisors/agent/proxmox/cluster.ts';
import { boundNics, guestLabelOf, isIgnored, isTemplate } from '../../../features/hypervisors/agent/proxmox/config.ts';
import {
  DEFAULT_SETTINGS_FILE,
  readAgentSettingsFile,
  withDefaults,
} from '../../../features/hypervisors/agent/settings.ts';
import { shellWord } from '../../../base/shell-quote.ts';
import { readAgentStatus } from '../agent-status.ts';
import { jsonText, writeSteps } from '../files.ts';
import { planOf, type StepPlan } from '../steps.ts';

/** Sets `exact_name` on each binding that would give such a guest a new address. The steps must run before the agent restarts. */
export function planExactNames(): Promise<StepPlan> {
  // Ignore errors, because the upgrade of the hooks reads the same files, and reports what is wrong with them.
  return plan().catch(() => planOf([]));
}

async function plan(): Promise<StepPlan> {
  const settings = readAgentSettingsFile(DEFAULT_SETTINGS_FILE);
  if (settings.hypervisor !== 'proxmox') return planOf([]);
  const status = await readAgentStatus(withDefaults(settings).socket);
  if (!status || !/^0\.[0-3]\./.test(status.agent.version ?? '0.1.0')) return planOf([]);

  // Check the guests of all Proxmox nodes, because they may migrate to this node.
  const files = new ProxmoxFiles();
  const exact = settings.bindings.map((binding) => ({ ...binding, exact_name: true }));
  const newlyServed = (await files.cluster()).vms.flatMap((config) => {
    const { kind, options } = config;
    if (isTemplate(config) || isIgnored(config) || (!settings.all_guests && options.hookscript === undefined)) {
      return [];
    }
    const kept = boundNics(options, exact, files.vlans).map(({ device }) => device);
    return boundNics(options, settings.bindings, files.vlans)
      .filter(({ device, dhcpFamilies }) => !kept.includes(device) && (kind === 'VM' || dhcpFamilies.length > 0))
      .map(({ binding }) => ({ binding, guest: guestLabelOf(config) }));
  });
  if (newlyServed.length === 0) return planOf([]);

  const notes: string[] = [];
  const bindings = settings.bindings.map((binding) => {
    const guests = new Set(newlyServed.flatMap((each) => (each.binding === binding ? each.guest : [])));
    if (guests.size === 0) return binding;
    const { bridge = '' } = binding;
    notes.push(
      `These guests reach ${bridge} by another name, and still get no address from ippool: ${[...guests].join(', ')}. ` +
        `To serve them with the addresses that they have, run this on each node: ippool setup proxmox --bridge ${shellWord(bridge)} --sweep`,
    );
    return { ...binding, exact_name: true };
  });
  return { steps: writeSteps(DEFAULT_SETTINGS_FILE, jsonText({ ...settings, bindings })), notes };
}
