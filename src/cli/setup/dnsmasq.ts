import { join } from 'node:path';
import type { Binding } from '../../features/hypervisors/agent/settings.ts';
import { DNS_RULES_FILE, DNS_TABLE_PREFIX } from '../../features/hypervisors/dnsmasq/dns-rules.ts';
import { defaultPidFile, findDnsmasq } from '../../features/hypervisors/dnsmasq/process.ts';
import { hasDedicatedDomain } from './domain.ts';
import { changedAt } from './files.ts';
import { configUpgradeSteps } from './outdated/dnsmasq-config.ts';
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
  const first = `Have your service manager run nft --file ${folder}/${DNS_RULES_FILE}`;
  return [{ text: `${first}, and then this, as root, at every boot and before VMs start: dnsmasq ${flags}` }];
}

/** Loads the rules for DNS queries where dnsmasq has started without them, as under an earlier release. The agent must run by then. */
export async function dnsRuleSteps(segments: readonly SetupSegment[], programs: Programs): Promise<SetupStep[]> {
  if (programs.find('nft') === undefined) return [];

  const steps: SetupStep[] = [];
  for (const segment of segments.filter(({ libvirt_network }) => libvirt_network === undefined)) {
    const { bridge } = segment;
    const unit = dnsmasqUnit(bridge, programs);
    const loadsRules =
      unit
        .text('planned')
        .match(/^ExecStartPre=.*/gm)
        ?.at(-1)
        ?.endsWith(DNS_RULES_FILE) === true;
    if (!loadsRules || !(await unit.isActive())) continue;
    if ((await programs.attempt('nft', 'list', 'table', 'inet', DNS_TABLE_PREFIX + bridge)).isSuccess) continue;

    const run = async () => {
      await programs.attempt('systemctl', 'reload', unit.name);
    };
    steps.push({ text: `Let only the served and the private subnets query dnsmasq on ${bridge}`, run });
  }
  return steps;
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
