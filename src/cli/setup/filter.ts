// Turns the port filter on and off.
import { existsSync, readdirSync, rmdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { FILTER_MODES } from '../../agent/filter/modes.ts';
import { Nftables } from '../../agent/filter/nftables.ts';
import { TABLES } from '../../agent/filter/open-table.ts';
import { type AgentSettings, type Binding, usesNftables } from '../../agent/settings.ts';
import { STATE_FILES } from '../../agent/state-folder.ts';
import type { Input } from '../parse/input.ts';
import { readAgentStatus } from './agent-status.ts';
import { textOf, writeFile } from './files.ts';
import type { Hypervisor } from './hypervisor.ts';
import { readLinks } from './links.ts';
import type { Programs } from './programs.ts';
import { bindingOf, labelOf, type Segment } from './record.ts';
import { refusal, type Step } from './steps.ts';
import { hasSystemd, type Unit } from './systemd.ts';

const DROP_IN_PATH = '/etc/systemd/system/ippool-agent.service.d/filter.conf';
const DROP_IN = `# Installed by ippool setup for as long as a binding has a port filter.
[Service]
CapabilityBoundingSet=CAP_NET_ADMIN
`;

interface FilterSetup {
  readonly input: Input;
  /** The segment that `--filter` applies to. If it is undefined, the flag applies to all segments. */
  readonly selected: Pick<Binding, 'libvirt_network' | 'bridge'> | undefined;
  readonly hypervisor: Hypervisor;
  readonly programs: Programs;
  /** The default filter mode of each new segment, by its label. A segment without an entry gets `report`. */
  readonly defaultFilters?: ReadonlyMap<string, Binding['filter']>;
}

/**
 * Chooses the filter mode of a segment's binding. For `off`, the field is omitted, because earlier agents refuse the setting.
 *
 * @throws PoolError only for an explicit `--filter`
 */
export async function filterOf(
  segment: Segment,
  former: AgentSettings,
  setup: FilterSetup,
): Promise<Pick<Binding, 'filter'>> {
  const { input, selected = segment, programs } = setup;
  const label = labelOf(segment);
  const known = former.bindings.find((each) => labelOf(each) === label);
  const wanted = labelOf(selected) === label ? input.oneOf('filter', FILTER_MODES) : undefined;
  if (wanted === 'off') return {};
  if (!wanted && known) return known.filter ? { filter: known.filter } : {};
  const obstacle = await obstacleOn(segment, programs);
  const filter = setup.defaultFilters?.get(label) ?? 'report';
  if (!wanted) return obstacle === undefined && filter !== 'off' ? { filter } : {};
  if (obstacle !== undefined) throw refusal(`The port filter cannot work on ${label}: ${obstacle}, or omit --filter`);
  if (wanted === 'enforce' && known?.filter !== 'enforce' && !input.on('force'))
    await refuseAffected(segment, former, setup);
  return { filter: wanted };
}

/** Grants the agent the right to change nftables, or takes it away. The agent must be restarted after these steps. */
export function filterSteps(settings: AgentSettings, agent: Unit, programs: Programs): Step[] {
  if (!hasSystemd()) return [];
  if (!settings.bindings.some(usesNftables)) {
    const removal = filterRemovalSteps(settings, programs);
    // Stop the agent first, because it would recreate its table.
    return removal.length > 0 ? [agent.pauseStep(), ...removal] : [];
  }
  const run = () => {
    writeFile(DROP_IN_PATH, DROP_IN);
    return programs.run('systemctl', 'daemon-reload');
  };
  return textOf(DROP_IN_PATH) === DROP_IN ? [] : [{ text: `Let the agent filter ports, in ${DROP_IN_PATH}`, run }];
}

/** Returns the steps that remove the agent's nftables tables and its CAP_NET_ADMIN. They must run while the agent is stopped. */
export function filterRemovalSteps({ state_dir }: AgentSettings, programs: Programs): Step[] {
  const marker = join(state_dir, STATE_FILES.filter);
  const removeTables = async () => {
    const { stdout = '' } = programs.find('nft') ? await programs.attempt('nft', 'list', 'tables') : {};
    for (const { name } of TABLES)
      if (stdout.includes(`table ${name}\n`)) await programs.run('nft', `delete table ${name}`);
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
export async function obstacleOn({ bridge }: Pick<Segment, 'bridge'>, programs: Programs): Promise<string | undefined> {
  if (programs.find('nft') === undefined) return 'nft is not installed. Install the package nftables';
  if ((await readLinks(programs)).some(({ name, isOpenVswitch }) => name === bridge && isOpenVswitch))
    return 'Open vSwitch bypasses nftables. Use a Linux bridge';
  return new Nftables(programs.environment.PATH).check().then(
    () => undefined,
    (error: unknown) => `${(error as Error).message}. Use nft 1.0.6 or later and a kernel with nftables for bridges`,
  );
}

/**
 * Refuses to enforce the filter if that could cut off running guests. Only a filter that is already in `report` mode knows what they send,
 * so guests that it has not watched are a reason to refuse too.
 */
async function refuseAffected(segment: Segment, { socket }: AgentSettings, { hypervisor }: FilterSetup): Promise<void> {
  const label = labelOf(segment);
  const bindings = (await readAgentStatus(socket))?.agent.bindings ?? [];
  const filter = bindings.find(({ dnsmasq }) => dnsmasq === bindingOf(segment).dnsmasq)?.filter;
  if (filter?.findings.length)
    throw refusal(
      `Enforcing the port filter on ${label} would block this traffic of the last 10 minutes: ${filter.findings.join('; ')}. Correct these guests, exempt them with ippool exemption add VM, or add --force`,
    );
  const unwatched =
    filter?.problem === null
      ? filter.unfiltered.map(({ vm }) => vm)
      : (await hypervisor.existingVms(segment)).flatMap(({ name, isRunning }) => (isRunning ? name : []));
  if (unwatched.length > 0)
    throw refusal(
      `The port filter has not watched these running VMs on ${label}, so enforcing it could cut them off: ${unwatched.join(', ')}. Use --filter report first and check ippool doctor, or add --force`,
    );
}
