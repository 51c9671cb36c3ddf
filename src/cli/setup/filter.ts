// Turns the port filter on and off.
import { existsSync, readdirSync, rmdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { FILTER_MODES } from '../../features/hypervisors/agent/filter/modes.ts';
import { Nftables } from '../../features/hypervisors/agent/filter/nftables.ts';
import { NFTABLES_TABLES } from '../../features/hypervisors/agent/filter/open-table.ts';
import { type AgentSettings, type Binding, usesNftables } from '../../features/hypervisors/agent/settings.ts';
import { STATE_FILES } from '../../features/hypervisors/agent/state-folder.ts';
import type { Input } from '../parse/input.ts';
import { readAgentStatus } from './agent-status.ts';
import { readTextIfExists, writeSetupFile } from './files.ts';
import type { SetupHypervisor } from './hypervisor.ts';
import { readHostInterfaces } from '../../base/linux/links.ts';
import type { Programs } from './programs.ts';
import { bindingLabelOf, bindingOf, type SetupSegment } from './record.ts';
import { setupRefusal, type SetupStep } from './steps.ts';
import { hasSystemd, type SystemdUnit } from './systemd.ts';

const DROP_IN_PATH = '/etc/systemd/system/ippool-agent.service.d/filter.conf';
const DROP_IN = `# Installed by ippool setup for as long as a binding has a port filter.
[Service]
CapabilityBoundingSet=CAP_NET_ADMIN
`;

interface FilterSetup {
  readonly input: Input;
  /** The segment that `--filter` applies to. If it is undefined, the flag applies to all segments. */
  readonly selected: Pick<Binding, 'libvirt_network' | 'bridge'> | undefined;
  readonly hypervisor: SetupHypervisor;
  readonly programs: Programs;
  /** The default filter mode of each new segment, by its label. A segment without an entry gets `report`. */
  readonly defaultFilters?: ReadonlyMap<string, Binding['filter']>;
}

/**
 * Chooses the filter mode of a segment's binding. An omitted field means `off`.
 *
 * @throws PoolError if the mode that `--filter` asks for cannot work here, or could cut off running guests
 */
export async function filterOf(
  segment: SetupSegment,
  former: AgentSettings,
  setup: FilterSetup,
): Promise<Pick<Binding, 'filter'>> {
  const { input, selected = segment, programs } = setup;
  const label = bindingLabelOf(segment);
  const known = former.bindings.find((each) => bindingLabelOf(each) === label);
  const wanted = bindingLabelOf(selected) === label ? input.oneOf('filter', FILTER_MODES) : undefined;
  if (wanted === 'off') return {};
  if (!wanted && known) return known.filter ? { filter: known.filter } : {};
  const obstacle = await obstacleOn(segment, programs);
  const filter = setup.defaultFilters?.get(label) ?? 'report';
  if (!wanted) return obstacle === undefined && filter !== 'off' ? { filter } : {};
  if (obstacle !== undefined) {
    throw setupRefusal(
      `The port filter cannot work on ${label}: ${obstacle.cause}. ${obstacle.remedy}, or omit --filter`,
    );
  }
  if (wanted === 'enforce' && known?.filter !== 'enforce' && !input.on('force')) {
    await refuseAffected(segment, former, setup);
  }
  return { filter: wanted };
}

/** Grants the agent the right to change nftables, or takes it away. The agent must be restarted after these steps. */
export function filterSteps(settings: AgentSettings, agent: SystemdUnit, programs: Programs): SetupStep[] {
  if (!hasSystemd()) return [];
  if (!settings.bindings.some(usesNftables)) {
    const removal = filterRemovalSteps(settings, programs);
    // Stop the agent first, because it would recreate its table.
    return removal.length > 0 ? [agent.pauseStep(), ...removal] : [];
  }
  const run = () => {
    writeSetupFile(DROP_IN_PATH, DROP_IN);
    return programs.run('systemctl', 'daemon-reload');
  };
  return readTextIfExists(DROP_IN_PATH) === DROP_IN
    ? []
    : [{ text: `Let the agent filter ports, in ${DROP_IN_PATH}`, run }];
}

/** Returns the steps that remove the agent's nftables tables and its CAP_NET_ADMIN. They must run while the agent is stopped. */
export function filterRemovalSteps({ state_dir }: AgentSettings, programs: Programs): SetupStep[] {
  const marker = join(state_dir, STATE_FILES.filter);
  const removeTables = async () => {
    const { stdout = '' } = programs.find('nft') ? await programs.attempt('nft', 'list', 'tables') : {};
    for (const { name } of NFTABLES_TABLES) {
      if (stdout.includes(`table ${name}\n`)) await programs.run('nft', `delete table ${name}`);
    }
    rmSync(marker);
  };
  const removeDropIn = () => {
    rmSync(DROP_IN_PATH);
    if (readdirSync(dirname(DROP_IN_PATH)).length === 0) rmdirSync(dirname(DROP_IN_PATH));
    return programs.run('systemctl', 'daemon-reload');
  };
  return [
    ...(existsSync(marker) ? [{ text: "Delete the agent's tables from nftables", run: removeTables }] : []),
    ...(existsSync(DROP_IN_PATH) ? [{ text: `Remove ${DROP_IN_PATH}`, run: removeDropIn }] : []),
  ];
}

/** Returns why the agent's nftables rules cannot work on a bridge, with the remedy, or undefined if they can. */
export async function obstacleOn(
  { bridge }: Pick<SetupSegment, 'bridge'>,
  programs: Programs,
): Promise<{ readonly cause: string; readonly remedy: string } | undefined> {
  if (programs.find('nft') === undefined) {
    return { cause: 'nft is not installed', remedy: 'Install the package nftables' };
  }
  if ((await readHostInterfaces(programs)).some(({ name, isOpenVswitch }) => name === bridge && isOpenVswitch)) {
    return { cause: 'Open vSwitch bypasses nftables', remedy: 'Use a Linux bridge' };
  }
  return new Nftables(programs.environment.PATH).check().then(
    () => undefined,
    (error: unknown) => ({
      cause: (error as Error).message,
      remedy: 'Use nft 1.0.6 or later and a kernel with nftables for bridges',
    }),
  );
}

/**
 * Refuses to enforce the filter if that could cut off running guests: either the filter has seen traffic that it would block, or it has not
 * yet watched a running guest in `report` mode, so that guest's traffic is unknown.
 */
async function refuseAffected(
  segment: SetupSegment,
  { socket }: AgentSettings,
  { hypervisor }: FilterSetup,
): Promise<void> {
  const label = bindingLabelOf(segment);
  const bindings = (await readAgentStatus(socket))?.agent.bindings ?? [];
  const filter = bindings.find(({ dnsmasq }) => dnsmasq === bindingOf(segment).dnsmasq)?.filter;
  if (filter?.findings.length) {
    throw setupRefusal(
      `Enforcing the port filter on ${label} would block this traffic of the last 10 minutes: ${filter.findings.join('; ')}. Correct these guests, exempt them with ippool exemption add VM, or add --force`,
    );
  }
  const unwatched =
    filter?.problem === null
      ? filter.unfiltered.map(({ vm }) => vm)
      : (await hypervisor.existingVms(segment)).flatMap(({ name, isRunning }) => (isRunning ? name : []));
  if (unwatched.length > 0) {
    throw setupRefusal(
      `The port filter has not watched these running VMs on ${label}, so enforcing it could cut them off: ${unwatched.join(', ')}. Use --filter report first and check ippool doctor, or add --force`,
    );
  }
}
