import { shellWord } from '../../base/shell-quote.ts';
import { type AgentSettings, type Binding, usesHook } from '../../features/hypervisors/agent/settings.ts';
import { HOOK_PATHS, isCurrentHook, missingHooks, oldHooks, versionlessHooks } from '../setup/libvirt/hooks.ts';
import { Libvirtd, type LibvirtNetwork } from '../setup/libvirt/libvirtd.ts';
import { ANNOUNCE_DHCPV6, includeOption, networkFactsOf } from '../setup/libvirt/network-xml.ts';
import type { Programs } from '../setup/programs.ts';
import { hasSystemd } from '../setup/systemd.ts';
import { checkHookSettings } from './chain.ts';
import { type CheckList, lazily, RESTART_MS } from './check.ts';
import { type Diagnosis, doctorOnly, ok, problem, warning } from './diagnosis.ts';
import { checkFencedVms } from './fenced-vms.ts';
import { checkPins } from './pins.ts';

const REPAIR = 'run: ippool setup libvirt';

/**
 * Lists the checks of libvirt, its bound networks, and its hooks. There are none unless a binding uses the hooks.
 *
 * @param isSetUp whether setup has made a binding
 */
export function libvirtChecks(
  settings: AgentSettings,
  programs: Programs,
  isSetUp: (binding: Binding) => boolean,
): [platform: CheckList, hooks: CheckList] {
  if (!usesHook(settings)) return [{}, {}];

  const libvirtd = new Libvirtd(programs);
  const networks = lazily(() => libvirtd.networks().catch((error: unknown) => error as Error));
  const withNetworks = (check: (all: LibvirtNetwork[]) => Diagnosis[] | Promise<Diagnosis[]>) => async () => {
    const all = await networks();
    return all instanceof Error ? [] : check(all);
  };

  const checkBound = (all: readonly LibvirtNetwork[], binding: Binding) => {
    const { libvirt_network: name } = binding;
    if (name === undefined) return [];
    const finding = checkLibvirtNetwork(
      name,
      all.find((each) => each.name === name),
      binding,
    );
    // A network that was bound by hand may work with other options.
    return isSetUp(binding) ? finding : doctorOnly('advice', finding);
  };
  const isBound = ({ name }: LibvirtNetwork) => settings.bindings.some((each) => each.libvirt_network === name);

  const platform: CheckList = {
    libvirt: {
      code: 'agent',
      graceMs: RESTART_MS,
      run: async () => {
        const all = await networks();
        return all instanceof Error ? [problem('libvirt', all.message, await startAdvice(programs))] : [];
      },
    },
    libvirtNetworks: {
      code: 'libvirt_network',
      graceMs: RESTART_MS,
      run: withNetworks((all) => settings.bindings.flatMap((binding) => checkBound(all, binding))),
    },
    pins: { doctorOnly: 'advice', run: withNetworks((all) => checkPins(all.filter(isBound), libvirtd)) },
  };

  const hooks: CheckList = {
    hooks: { code: 'hooks', run: () => checkHooks(settings, programs) },
    fencedVms: { code: 'runs_twice', run: () => checkFencedVms(settings, libvirtd) },
  };
  return [platform, hooks];
}

/** Names only the kind of daemon that this host uses, because starting the other kind would replace it. */
async function startAdvice(programs: Programs): Promise<string> {
  if (!hasSystemd()) return 'start libvirt';
  const modular = await programs.attempt('systemctl', 'is-enabled', '--quiet', 'virtqemud.socket', 'virtqemud.service');
  return `systemctl start ${modular.isSuccess ? 'virtqemud virtnetworkd' : 'libvirtd'}`;
}

function checkLibvirtNetwork(
  name: string,
  network: LibvirtNetwork | undefined,
  { dnsmasq: folder, networks = [] }: Binding,
): Diagnosis {
  const about = 'libvirt';
  const label = `the network ${name}`;
  if (!network) return problem(about, `${label} does not exist`, REPAIR);
  if (network.live === undefined) return problem(about, `${label} is not active`, REPAIR);

  for (const [xml, when] of [
    [network.live, ''],
    [network.stored, 'after its next start, '],
  ] as const) {
    const { options, ranges } = networkFactsOf(xml);
    if (!options.includes(includeOption(folder))) {
      return problem(about, `${when}the dnsmasq of ${label} does not read ${folder}`, REPAIR);
    }
    if (ranges.length > 0) {
      return problem(about, `${when}${label} hands out ${ranges.join(', ')} without asking ippool`, REPAIR);
    }
    if (networks.some((cidr) => cidr.includes(':')) && !options.includes(ANNOUNCE_DHCPV6)) {
      return problem(about, `${when}${label} does not tell guests to ask DHCP for their IPv6 addresses`, REPAIR);
    }
  }

  if (!network.isAutostarted) {
    return warning(about, `${label} does not start at boot`, `virsh net-autostart ${shellWord(name)}`);
  }
  return ok(about, `${label} is active and bound to ippool`);
}

function checkHooks(settings: AgentSettings, programs: Programs): Diagnosis[] {
  const about = 'Hooks';
  const missing = missingHooks();
  const effect = 'so guests can get no address, or that of another VM';
  // An edited, renamed, or older hook may work, and may have other settings.
  const other = HOOK_PATHS.find((path) => !isCurrentHook(path) && !missing.includes(path));
  const findings = [
    ...missing.map((path) => problem(about, `${path} is missing, empty, or not executable, ${effect}`, REPAIR)),
    other === undefined
      ? (checkHookSettings(settings) ?? [])
      : doctorOnly('advice', problem(about, `${other} is missing, outdated, or not executable`, REPAIR)),
    ...versionlessHooks().map((path) =>
      problem(about, `${path} is outdated, so the agent refuses every start`, `delete it, and ${REPAIR}`),
    ),
    ...oldHooks().map((old) => problem(about, `the hook ${old} also allocates, with vm-hook.sh`, REPAIR)),
    programs.find('curl') ? [] : problem(about, 'they need curl, which is not installed', 'install curl'),
  ].flat();
  return findings.length > 0 ? findings : [ok(about, 'installed for qemu and network')];
}
