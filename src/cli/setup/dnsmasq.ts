import { join } from 'node:path';
import type { Binding } from '../../agent/settings.ts';
import { defaultPidFile, findDnsmasq } from '../../dnsmasq/process.ts';
import { configUpgradeSteps } from './dnsmasq-config.ts';
import { changedAt } from './files.ts';
import type { Programs } from './programs.ts';
import { bindingOf, type Segment } from './record.ts';
import { DNSMASQ_UNIT } from './shipped.ts';
import type { Step } from './steps.ts';
import { hasSystemd, Unit } from './systemd.ts';

// Starts and stops the dnsmasq of a plain bridge, which is a bridge that no libvirt network owns.

export function dnsmasqUnit(bridge: string, programs: Programs): Unit {
  const text = DNSMASQ_UNIT.replace('/usr/sbin/dnsmasq', (path) => programs.find('dnsmasq') ?? path);
  return new Unit(`ippool-dnsmasq@${bridge}.service`, text, programs);
}

export async function dnsmasqSteps(segment: Segment, programs: Programs): Promise<Step[]> {
  const folder = bindingOf(segment).dnsmasq;
  const upgrades = configUpgradeSteps(bindingOf(segment));
  if (hasSystemd()) {
    const unit = dnsmasqUnit(segment.bridge, programs);
    const installs = [...upgrades, ...unit.installSteps()];
    return [...installs, ...(await unit.startSteps(installs.length > 0 || needsRestart(bindingOf(segment))))];
  }
  if (isRunning(bindingOf(segment)))
    return upgrades.length === 0 ? [] : [...upgrades, { text: `Restart the dnsmasq on ${segment.bridge}` }];
  const flags = `--conf-file=${folder}/ippool.conf --interface=${segment.bridge} --except-interface=lo --bind-dynamic`;
  return [{ text: `Have your service manager run this as root, at every boot and before VMs start: dnsmasq ${flags}` }];
}

export async function dnsmasqRemovalSteps(segment: Segment, programs: Programs): Promise<Step[]> {
  if (hasSystemd()) return dnsmasqUnit(segment.bridge, programs).stopSteps();
  if (!isRunning(bindingOf(segment))) return [];
  return [{ text: `Stop the dnsmasq on ${segment.bridge}, and remove it from your service manager` }];
}

export function isRunning({ dnsmasq, pid_file = defaultPidFile(dnsmasq) }: Binding): boolean {
  return findDnsmasq(pid_file) !== undefined;
}

/** Whether the agent has changed the configuration file since dnsmasq read it. */
export function needsRestart({ dnsmasq, pid_file = defaultPidFile(dnsmasq) }: Binding): boolean {
  return changedAt(join(dnsmasq, 'ippool.conf')) > changedAt(pid_file);
}
