import { boundNics, HOOKSCRIPT, isIgnored } from '../../features/hypervisors/agent/proxmox/config.ts';
import type { AgentSettings } from '../../features/hypervisors/agent/settings.ts';
import type { Programs } from '../setup/programs.ts';
import { Proxmox } from '../setup/proxmox/proxmox.ts';
import { checkBridge, checkHookSettings, repairOf } from './chain.ts';
import { type Diagnosis, ok, problem, warning } from './diagnosis.ts';

/** Checks the quorum of the Proxmox cluster, the bound bridges, and the hookscript. */
export async function checkProxmox(settings: AgentSettings, programs: Programs): Promise<Diagnosis[]> {
  const about = 'Proxmox';
  let proxmox: Proxmox;
  try {
    proxmox = await Proxmox.read(programs);
  } catch (error) {
    return [problem(about, (error as Error).message, 'until then, VMs with the hookscript cannot start')];
  }
  const { node, isQuorate } = proxmox.cluster;
  return [
    isQuorate
      ? ok(about, `the node ${node} has quorum`)
      : problem(about, `the node ${node} has no quorum, so no address is released`, 'see: pvecm status'),
    ...settings.bindings.flatMap(({ bridge }) => (bridge === undefined ? [] : checkBridge(about, bridge))),
    checkHookscript(proxmox, settings),
  ];
}

function checkHookscript({ hook, hasCurrentHook, vms, vlans }: Proxmox, settings: AgentSettings): Diagnosis {
  const about = 'Hooks';
  if (!hasCurrentHook) return problem(about, `${hook} is missing, outdated, or not executable`, repairOf(settings));
  const mismatch = checkHookSettings(settings);
  if (mismatch) return mismatch;
  if (settings.all_guests) return ok(about, 'all guests are served, with or without the hookscript');
  const bound = vms.filter(
    (vm) => vm.kind === 'VM' && !isIgnored(vm) && boundNics(vm.options, settings.bindings, vlans).length > 0,
  );
  const without = bound.filter(({ options }) => options.hookscript === undefined).map(({ vmid }) => vmid);
  if (without.length === 0) return ok(about, `${HOOKSCRIPT} is installed`);
  const what = `these VMs on a served bridge have no hookscript, and get no address from ippool: ${without.join(', ')}`;
  return warning(
    about,
    what,
    `if they should get one: ippool setup proxmox --all-guests, or qm set VMID --hookscript ${HOOKSCRIPT}`,
  );
}
