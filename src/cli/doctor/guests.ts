// Checks what can keep guests from using a running dnsmasq: their ports, checksums, AppArmor, and SELinux.
import type { AgentStatus } from '../../features/hypervisors/agent/status.ts';
import { plural } from '../../base/plural.ts';
import { reportedProblem } from '../../api/values/released-sentences.ts';
import { checksumUnit, hasChecksumRule, needsChecksums } from '../setup/checksums.ts';
import { appArmorMode, appArmorSteps, seLinuxChanges } from '../setup/confinement.ts';
import type { Programs } from '../setup/programs.ts';
import { DNSMASQ_FOLDER, type SetupSegment } from '../setup/record.ts';
import { type Diagnosis, ok, problem, unknown, warning } from './diagnosis.ts';
import { DHCP } from './offer.ts';

/** Reports whether the running guests are plugged into their bridges. */
export function diagnosePorts({ ports }: AgentStatus): Diagnosis[] {
  const about = 'Ports';
  if (!ports) return [unknown(about, 'the running agent is too old to check the ports of guests')];
  if (ports.checked === 0) return [unknown(about, 'no running guest has a port to check')];
  if (ports.faults.length === 0) return [ok(about, `checked ${plural(ports.checked, 'port')}: no guest is cut off`)];
  return ports.faults.map(({ text }) => {
    const { cause, remedy = '' } = reportedProblem(text);
    return problem(about, cause, remedy);
  });
}

export async function checkChecksums(segment: SetupSegment, programs: Programs, repair: string): Promise<Diagnosis[]> {
  const { bridge } = segment;
  if (!needsChecksums(segment)) return [];
  const what = `${bridge}: no iptables rule completes the checksums of replies, so guests such as FreeBSD may drop them`;
  // Without iptables, the result is unknown: libvirt's nftables backend has its own fix for the checksums.
  if (!programs.find('iptables')) return [unknown(DHCP, what, `if they do, install iptables and ${repair}`)];
  if (await hasChecksumRule(bridge, programs)) return [];
  const unit = checksumUnit(bridge, programs);
  if (!(await unit.isActive())) return [warning(DHCP, what, repair)];
  const error = await unit.lastMessage();
  return [
    error
      ? unknown(DHCP, `${what}. The rule cannot be added: ${error}`)
      : warning(DHCP, what, `systemctl restart ${unit.name}`),
  ];
}

export async function checkConfinement(programs: Programs, repair: string): Promise<Diagnosis[]> {
  if (appArmorMode() === 'enforce' && appArmorSteps(programs).length > 0) {
    return [problem('AppArmor', `its profile keeps dnsmasq from reading ${DNSMASQ_FOLDER}`, repair)];
  }
  const changes = await seLinuxChanges(programs);
  return changes.map(({ reason, commands }) => warning('SELinux', reason, `try this untested line: ${commands}`));
}
