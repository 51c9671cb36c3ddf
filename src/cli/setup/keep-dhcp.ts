// `--keep-dhcp`: ippool works beside another DHCP server. The agent's part is in agent/shared-dhcp/.
import type { Binding } from '../../features/hypervisors/agent/settings.ts';
import { flagError, type Input } from '../parse/input.ts';
import { obstacleOn } from './filter.ts';
import type { Programs } from './programs.ts';
import { bindingLabelOf, type SetupSegment } from './record.ts';

interface KeepDhcpSetup {
  readonly input: Input;
  /** The segment that `--keep-dhcp` applies to. If it is undefined, the flag applies to all plain bridges. */
  readonly selected: Pick<Binding, 'libvirt_network' | 'bridge'> | undefined;
}

/** Applies the flag. Without it, each segment keeps its setting. @throws PoolError `usage` */
export function withKeepDhcp(
  segments: readonly SetupSegment[],
  { input, selected }: KeepDhcpSetup,
): readonly SetupSegment[] {
  const isWanted = input.switch('keep-dhcp');
  if (isWanted === undefined) return segments;
  const isMeant = (segment: SetupSegment) =>
    segment.libvirt_network === undefined && bindingLabelOf(selected ?? segment) === bindingLabelOf(segment);
  if (isWanted && !segments.some(isMeant)) throw flagError('keep-dhcp', 'needs --bridge');
  return segments.map((segment) => {
    const { keep_dhcp: _, ...rest } = segment;
    return isMeant(segment) ? { ...rest, ...(isWanted && { keep_dhcp: true as const }) } : segment;
  });
}

/** Returns a note with the remedy if the agent cannot drop the replies of the other DHCP server. */
export async function keepDhcpNotes(segment: SetupSegment, programs: Programs): Promise<string[]> {
  const obstacle = segment.keep_dhcp && (await obstacleOn(segment, programs));
  if (obstacle === undefined) return [];
  return [
    `The other DHCP server can still answer new VMs on ${bindingLabelOf(segment)}: ${obstacle.cause}. ${obstacle.remedy}, or switch that server off.`,
  ];
}
