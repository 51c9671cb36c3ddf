// The rule that completes the checksums of DHCP replies. config/ippool-checksum@.service explains it.
import type { Programs } from './programs.ts';
import type { SetupSegment } from './record.ts';
import { CHECKSUM_UNIT } from './shipped.ts';
import type { SetupStep } from './steps.ts';
import { hasSystemd, SystemdUnit } from './systemd.ts';

const LEGACY = 'iptables-legacy';
const MANGLE = ['--wait', '--table', 'mangle'] as const;

export function checksumUnit(bridge: string, programs: Programs): SystemdUnit {
  // Some distributions have only iptables-nft.
  const isNftOnly = programs.find('iptables') !== undefined && programs.find(LEGACY) === undefined;
  const text = isNftOnly ? CHECKSUM_UNIT.replaceAll(`=-${LEGACY} `, '=-iptables ') : CHECKSUM_UNIT;
  return new SystemdUnit(`ippool-checksum@${bridge}.service`, text, programs);
}

/** Whether a segment has IPv4, and a bridge whose name is valid in the name of a systemd unit. */
export function needsChecksums({ bridge, networks }: SetupSegment): boolean {
  return hasSystemd() && /^[\w.-]+$/.test(bridge) && networks.some(({ cidr }) => !cidr.includes(':'));
}

export async function checksumSteps(segments: readonly SetupSegment[], programs: Programs): Promise<SetupStep[]> {
  if (programs.find('iptables') === undefined) return [];
  const units = segments.filter(needsChecksums).map(({ bridge }) => checksumUnit(bridge, programs));
  const starts = await Promise.all(units.map((unit) => unit.startSteps(false)));
  return [...(units[0]?.installSteps() ?? []), ...starts.flat()];
}

export async function checksumRemovalSteps(segment: SetupSegment, programs: Programs): Promise<SetupStep[]> {
  return needsChecksums(segment) ? checksumUnit(segment.bridge, programs).stopSteps() : [];
}

export async function hasChecksumRule(bridge: string, programs: Programs): Promise<boolean> {
  const variants = ([LEGACY, 'iptables'] as const).filter((program) => programs.find(program));
  const listings = await Promise.all(variants.map((program) => programs.attempt(program, ...MANGLE, '--list-rules')));
  const rules = listings.flatMap(({ stdout }) => stdout.split('\n'));
  return rules.some((rule) => rule.includes(` -o ${bridge} `) && rule.includes('--checksum-fill'));
}
