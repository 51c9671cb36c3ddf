import { join } from 'node:path';
import type { Binding } from '../../features/hypervisors/agent/settings.ts';
import { defaultPidFile, findDnsmasq } from '../../features/hypervisors/dnsmasq/process.ts';
import { configUpgradeSteps, hasDedicatedDomain } from './dnsmasq-config.ts';
import { changedAt } from './files.ts';
import type { Programs } from './programs.ts';
import { bindingOf, type SetupSegment } from './record.ts';
import { DNSMASQ_UNIT } from './shipped.ts';
import type { SetupStep } from './steps.ts';
import { hasSystemd, SystemdUnit } from './systemd.ts';

// Starts and stops the dnsmasq of a plain bridge, which is a bridge that no libvirt network owns.

export function dnsmasqUnit(bridge: string, programs: Programs): SystemdUnit {
  const text = DNSMASQ_UNIT.replace('/usr/sbin/dnsmasq', (path) => programs.find('dnsmasq') ?? path);
  return new SystemdUnit(`ippool-dnsmasq@${bridge}.service`, text, programs);
}

export async function dnsmasqSteps(segment: SetupSegment, programs: Programs): Promise<SetupStep[]> {
  const folder = bindingOf(segment).dnsmasq;
  const upgrades = configUpgradeSteps(bindingOf(segment));
  if (hasSystemd()) {
    const unit = dnsmasqUnit(segment.bridge, programs);
    const installs = [...upgrades, ...unit.installSteps()];
    return [...installs, ...(await unit.startSteps(installs.length > 0 || needsRestart(bindingOf(segment))))];
  }
  if (isDnsmasqRunning(bindingOf(segment))) {
    // A step by hand changes the exit code, so a newer ippool.conf counts only if the segment has a dedicated domain, or is losing one.
    const isAffected = segment.dedicated_domain !== undefined || !hasDedicatedDomain(bindingOf(segment));
    const isOutdated = upgrades.length > 0 || (isAffected && needsRestart(bindingOf(segment)));
    return isOutdated ? [...upgrades, { text: `Restart the dnsmasq on ${segment.bridge}` }] : [];
  }
  const flags = `--conf-file=${folder}/ippool.conf --interface=${segment.bridge} --except-interface=lo --bind-dynamic`;
  return [{ text: `Have your service manager run this as root, at every boot and before VMs start: dnsmasq ${flags}` }];
}

export async function dnsmasqRemovalSteps(segment: SetupSegment, programs: Programs): Promise<SetupStep[]> {
  if (hasSystemd()) return dnsmasqUnit(segment.bridge, programs).stopSteps();
  if (!isDnsmasqRunning(bindingOf(segment))) return [];
  return [{ text: `Stop the dnsmasq on ${segment.bridge}, and remove it from your service manager` }];
}

export function isDnsmasqRunning({ dnsmasq, pid_file = defaultPidFile(dnsmasq) }: Binding): boolean {
  return findDnsmasq(pid_file) !== undefined;
}

/** Whether the agent has changed the configuration file since dnsmasq read it, or will change it for this binding. */
export function needsRestart(binding: Binding): boolean {
  const { dnsmasq, pid_file = defaultPidFile(dnsmasq) } = binding;
  return changedAt(join(dnsmasq, 'ippool.conf')) > changedAt(pid_file) || !hasDedicatedDomain(binding);
}
