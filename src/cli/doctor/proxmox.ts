import { boundNics, HOOKSCRIPT, isIgnored } from '../../features/hypervisors/agent/proxmox/config.ts';
import type { AgentSettings } from '../../features/hypervisors/agent/settings.ts';
import { isRunnable } from '../setup/files.ts';
import type { Programs } from '../setup/programs.ts';
import { Proxmox } from '../setup/proxmox/proxmox.ts';
import { checkHookSettings, repairOf } from './chain.ts';
import { type CheckList, lazily, RESTART_MS } from './check.ts';
import { type Diagnosis, doctorOnly, ok, problem, warning } from './diagnosis.ts';

/** Lists the checks of the Proxmox cluster's quorum, and of the hookscript. */
export function proxmoxChecks(settings: AgentSettings, programs: Programs): [platform: CheckList, hooks: CheckList] {
  const read = lazily(() => Proxmox.read(programs).catch((error: unknown) => error as Error));
  const checkHooks = async () => {
    const proxmox = await read();
    return proxmox instanceof Error ? [] : [checkHookscript(proxmox, settings)];
  };
  return [
    { quorum: { code: 'agent', graceMs: RESTART_MS, run: async () => [checkQuorum(await read())] } },
    { hooks: { code: 'hooks', run: checkHooks } },
  ];
}

function checkQuorum(proxmox: Proxmox | Error): Diagnosis {
  const about = 'Proxmox';
  if (proxmox instanceof Error) {
    return problem(about, proxmox.message, 'until then, VMs with the hookscript cannot start');
  }
  const { node, isQuorate } = proxmox.cluster;
  return isQuorate
    ? ok(about, `the node ${node} has quorum`)
    : problem(about, `the node ${node} has no quorum, so no address is released`, 'see: pvecm status');
}

function checkHookscript({ hook, hasCurrentHook, vms, vlans }: Proxmox, settings: AgentSettings): Diagnosis {
  const about = 'Hooks';
  if (!hasCurrentHook) {
    const finding = problem(about, `${hook} is missing, outdated, or not executable`, repairOf(settings));
    const isNeeded = !isRunnable(hook) && vms.some(({ options }) => options.hookscript === HOOKSCRIPT);
    return isNeeded ? finding : doctorOnly('advice', finding);
  }
  const mismatch = checkHookSettings(settings);
  if (mismatch) return mismatch;
  if (settings.all_guests) return ok(about, 'all guests are served, with or without the hookscript');
  const bound = vms.filter(
    (vm) => vm.kind === 'VM' && !isIgnored(vm) && boundNics(vm.options, settings.bindings, vlans).length > 0,
  );
  const without = bound.filter(({ options }) => options.hookscript === undefined).map(({ vmid }) => vmid);
  if (without.length === 0) return ok(about, `${HOOKSCRIPT} is installed`);
  const what = `these VMs on a served bridge have no hookscript, and get no address from ippool: ${without.join(', ')}`;
  const remedy = `if they should get one: ippool setup proxmox --all-guests, or qm set VMID --hookscript ${HOOKSCRIPT}`;
  return doctorOnly('advice', warning(about, what, remedy));
}
