import { shellWord } from '../../base/shell-quote.ts';
import { type AgentSettings, type Binding, isHooked } from '../../features/hypervisors/agent/settings.ts';
import { HOOK_PATHS, isCurrentHook, oldHooks } from '../setup/libvirt/hooks.ts';
import { Libvirtd, type LibvirtNetwork } from '../setup/libvirt/libvirtd.ts';
import { ANNOUNCE_DHCPV6, includeOption, networkFactsOf } from '../setup/libvirt/network-xml.ts';
import type { Programs } from '../setup/programs.ts';
import { checkBridge, checkHookSettings } from './chain.ts';
import { type Diagnosis, ok, problem, warning } from './diagnosis.ts';
import { checkFencedVms } from './fenced-vms.ts';
import { checkPins } from './pins.ts';

const REPAIR = 'run: ippool setup libvirt';

/** Checks libvirt, its bound networks, and its hooks. Returns nothing if none of the agent's bindings uses the hooks. */
export async function checkLibvirt(settings: AgentSettings, programs: Programs): Promise<Diagnosis[]> {
  const bindings = settings.bindings.filter(isHooked);
  if (bindings.length === 0) return [];
  const hooks = checkHooks(settings, programs);
  const libvirtd = new Libvirtd(programs);
  let networks: LibvirtNetwork[];
  try {
    networks = await libvirtd.networks();
  } catch (error) {
    return [problem('libvirt', (error as Error).message, 'start libvirtd, or virtqemud and virtnetworkd'), hooks];
  }
  const findings = bindings.map((binding) => {
    const { libvirt_network: name, bridge = '' } = binding;
    if (name !== undefined) {
      const network = networks.find((each) => each.name === name);
      return checkLibvirtNetwork(name, network, binding);
    }
    return checkBridge('libvirt', bridge);
  });
  const bound = networks.filter(({ name }) => bindings.some(({ libvirt_network }) => libvirt_network === name));
  return [...findings, ...(await checkPins(bound, libvirtd)), hooks, ...(await checkFencedVms(settings, libvirtd))];
}

export function checkLibvirtNetwork(
  name: string,
  network: LibvirtNetwork | undefined,
  { dnsmasq: folder, networks = [] }: Binding,
): Diagnosis {
  const [about, label] = ['libvirt', `the network ${name}`];
  if (!network) return problem(about, `${label} does not exist`, REPAIR);
  if (network.live === undefined) return problem(about, `${label} is not active`, REPAIR);
  for (const [xml, when] of [
    [network.live, ''],
    [network.stored, 'after its next start, '],
  ] as const) {
    const { options, ranges } = networkFactsOf(xml);
    if (!options.includes(includeOption(folder)))
      return problem(about, `${when}the dnsmasq of ${label} does not read ${folder}`, REPAIR);
    if (ranges.length > 0)
      return problem(about, `${when}${label} hands out ${ranges.join(', ')} without asking ippool`, REPAIR);
    if (networks.some((cidr) => cidr.includes(':')) && !options.includes(ANNOUNCE_DHCPV6))
      return problem(about, `${when}${label} does not tell guests to ask DHCP for their IPv6 addresses`, REPAIR);
  }
  if (!network.isAutostarted)
    return warning(about, `${label} does not start at boot`, `virsh net-autostart ${shellWord(name)}`);
  return ok(about, `${label} is active and bound to ippool`);
}

function checkHooks(settings: AgentSettings, programs: Programs): Diagnosis {
  const about = 'Hooks';
  const broken = HOOK_PATHS.find((path) => !isCurrentHook(path));
  if (broken !== undefined) return problem(about, `${broken} is missing, outdated, or not executable`, REPAIR);
  const mismatch = checkHookSettings(settings);
  if (mismatch) return mismatch;
  const [old] = oldHooks();
  if (old !== undefined) return problem(about, `the hook ${old} also allocates, with vm-hook.sh`, REPAIR);
  try {
    programs.require('curl');
  } catch {
    return problem(about, 'they need curl, which is not installed', 'install curl');
  }
  return ok(about, 'installed for qemu and network');
}
