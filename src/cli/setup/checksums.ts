// The rule that completes the checksums of DHCP replies. config/ippool-checksum@.service explains it.
import type { Programs } from './programs.ts';
import type { Segment } from './record.ts';
import { CHECKSUM_UNIT } from './shipped.ts';
import type { Step } from './steps.ts';
import { hasSystemd, Unit } from './systemd.ts';

export function checksumUnit(bridge: string, programs: Programs): Unit {
  return new Unit(`ippool-checksum@${bridge}.service`, CHECKSUM_UNIT, programs);
}

/** Whether a segment has IPv4, and a bridge whose name can be part of a unit's. */
export function needsChecksums({ bridge, networks }: Segment): boolean {
  return hasSystemd() && /^[\w.-]+$/.test(bridge) && networks.some(({ cidr }) => !cidr.includes(':'));
}

export async function checksumSteps(segments: readonly Segment[], programs: Programs): Promise<Step[]> {
  if (programs.find('iptables') === undefined) return [];
  const units = segments.filter(needsChecksums).map(({ bridge }) => checksumUnit(bridge, programs));
  const starts = await Promise.all(units.map((unit) => unit.startSteps(false)));
  return [...(units[0]?.installSteps() ?? []), ...starts.flat()];
}

export async function checksumRemovalSteps(segment: Segment, programs: Programs): Promise<Step[]> {
  return needsChecksums(segment) ? checksumUnit(segment.bridge, programs).stopSteps() : [];
}

export async function hasChecksumRule(bridge: string, programs: Programs): Promise<boolean> {
  const { stdout } = await programs.attempt('iptables', '--wait', '--table', 'mangle', '--list-rules');
  return stdout.split('\n').some((rule) => rule.includes(` -o ${bridge} `) && rule.includes('--checksum-fill'));
}
