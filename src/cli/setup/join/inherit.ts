// A host that joins is set up like the other hosts of its networks, unless a flag says otherwise. Segments that its agent already
// serves keep their settings.
import type { AgentSettings } from '../../../features/hypervisors/agent/settings.ts';
import type { HostSettings } from '../../../api/schemas/hosts.ts';
import type { OtherHosts } from '../../../api/schemas/joining.ts';
import type { Network } from '../../../client/client.ts';
import { shellWord } from '../../../base/shell-quote.ts';
import type { Input } from '../../parse/input.ts';
import { obstacleOn } from '../filter.ts';
import type { SetupHypervisor } from '../hypervisor.ts';
import { findNetwork, withCurrentCidrs } from '../networks.ts';
import type { Programs } from '../programs.ts';
import { bindingLabelOf, type SetupSegment } from '../record.ts';

type FilterMode = HostSettings['filter'];

interface Joining {
  readonly input: Input;
  readonly hypervisor: Pick<SetupHypervisor, 'name' | 'existingVms'>;
  readonly programs: Programs;
  readonly others: OtherHosts['hosts'];
  /** The agent's settings before this setup. */
  readonly former: Pick<AgentSettings, 'bindings'>;
}

interface Inherited {
  readonly segment: SetupSegment;
  /** The inherited filter mode. If it is undefined, `--filter` or the usual default applies. */
  readonly filter?: FilterMode | undefined;
  readonly notes: readonly string[];
}

/** Whether to inherit --all-guests. That setting applies to all bridges of a host, so only a host without bindings inherits it. */
export function inheritsAllGuests({ input, others, former }: Pick<Joining, 'input' | 'others' | 'former'>): boolean {
  const isOpen = former.bindings.length === 0 && input.switch('all-guests') === undefined;
  return isOpen && others.some(({ settings }) => settings.all_guests);
}

/**
 * Applies the other hosts' settings to a new segment. If they disagree, a switch is on if any host has it on, and the filter gets its
 * default mode, `report`.
 */
export async function inherit(
  segment: SetupSegment,
  networks: readonly Network[],
  joining: Joining,
): Promise<Inherited> {
  const { input, hypervisor, former } = joining;
  const ids = withCurrentCidrs(segment, networks).networks.map(
    ({ cidr }) => findNetwork(networks, cidr, segment.vrf)?.id,
  );
  const others = joining.others.filter(({ network_id }) => ids.includes(network_id));
  if (others.length === 0 || former.bindings.some((each) => bindingLabelOf(each) === bindingLabelOf(segment))) {
    return { segment, notes: [] };
  }

  const keepsDhcp =
    segment.libvirt_network === undefined &&
    input.switch('keep-dhcp') === undefined &&
    others.some(({ settings }) => settings.keep_dhcp);
  const [common, another] = new Set(others.map(({ settings }) => settings.filter));
  const wanted = input.text('filter') === undefined && another === undefined ? common : undefined;
  const { filter, note } = await possibleFilter(wanted, segment, joining);
  const flags = [
    ...(hypervisor.name === 'proxmox' && inheritsAllGuests(joining) ? ['--all-guests'] : []),
    ...(keepsDhcp ? ['--keep-dhcp'] : []),
    ...(wanted !== undefined && filter === wanted ? [`--filter ${wanted}`] : []),
  ];
  const taken = `Like the other hosts of its network, this host uses ${flags.join(' ')}.`;
  return {
    segment: keepsDhcp ? { ...segment, keep_dhcp: true } : segment,
    filter,
    notes: [...(flags.length > 0 ? [taken] : []), ...(note === undefined ? [] : [note])],
  };
}

/**
 * Lowers the inherited filter mode if necessary: to `off` if the filter cannot work here, and to `report` if guests are running, because
 * enforcing could cut off guests that the filter has not watched yet.
 */
async function possibleFilter(
  wanted: FilterMode | undefined,
  segment: SetupSegment,
  { hypervisor, programs, former }: Joining,
): Promise<{ filter: FilterMode | undefined; note?: string }> {
  if (wanted === undefined || wanted === 'off') return { filter: wanted };
  const only =
    segment.libvirt_network === undefined ? ['--bridge', segment.bridge] : ['--name', segment.libvirt_network];
  const words = ['ippool', 'setup', hypervisor.name, ...(former.bindings.length > 0 ? only : []), '--filter', wanted];
  const command = words.map(shellWord).join(' ');
  const obstacle = await obstacleOn(segment, programs);
  if (obstacle !== undefined) {
    return {
      filter: 'off',
      note: `The other hosts have a port filter, but here it is off: ${obstacle.cause}. ${obstacle.remedy}, and then run: ${command}`,
    };
  }
  if (wanted === 'report' || !(await hypervisor.existingVms(segment)).some(({ isRunning }) => isRunning)) {
    return { filter: wanted };
  }
  const note = `The other hosts enforce the port filter. VMs are running here, so it only reports for now. If ippool doctor shows no findings after a few minutes, run: ${command}`;
  return { filter: 'report', note };
}
