// Checks what can keep guests from using a running dnsmasq: the firewall, their ports, checksums, AppArmor, and SELinux.
import type { Binding } from '../../features/hypervisors/agent/settings.ts';
import type { AgentStatus } from '../../features/hypervisors/agent/status.ts';
import { discover } from '../../features/hypervisors/dnsmasq/discover.ts';
import { plural } from '../../base/plural.ts';
import { reportedProblem } from '../../base/remedy.ts';
import { checksumUnit, hasChecksumRule, needsChecksums } from '../setup/checksums.ts';
import { appArmorMode, appArmorSteps, seLinuxChanges } from '../setup/confinement.ts';
import type { Programs } from '../setup/programs.ts';
import { firewallAdvice, guestRules, isProxmoxFirewall } from '../setup/proxmox/firewall.ts';
import { DNSMASQ_FOLDER, type SetupSegment } from '../setup/record.ts';
import { findJack, withBridgePort } from './bridge-port.ts';
import { type Diagnosis, ok, problem, unknown, warning } from './diagnosis.ts';
import { readRules } from './firewall/rules.ts';
import { tryDhcp } from './firewall/trial.ts';
import { servedLines } from './served-lines.ts';

const ABOUT = 'DHCP';

/** Requests a DHCP offer with the MAC of one of the VMs on a bridge, and checks that it has the VM's address. */
export async function checkOffer(
  { bridge, dnsmasq, networks = [] }: Binding,
  programs: Programs,
): Promise<Diagnosis[]> {
  if (bridge === undefined) return [];
  const [, mac, ip] = /^([\da-f:]+),id:\*,([\d.]+)/m.exec(servedLines(dnsmasq, 'dhcp').join('\n')) ?? [];
  if (mac === undefined) return [unknown(ABOUT, `${bridge}: no VM has an IPv4 address to ask for`)];
  let offered: string | undefined;
  try {
    const jack = await findJack(bridge, programs);
    if (!jack) return [unknown(ABOUT, `${bridge}: asking for an offer needs a Linux bridge without a long STP delay`)];
    offered = await withBridgePort(jack, programs, (socket) => discover(socket, mac));
  } catch (error) {
    return [unknown(ABOUT, `${bridge}: cannot ask for an offer: ${(error as Error).message}`)];
  }
  if (offered === undefined) {
    const rules = await readRules(programs).catch(() => []);
    const remedy = rules.some(({ text }) => isProxmoxFirewall(text))
      ? firewallAdvice(guestRules(bridge, networks))
      : `let this host's firewall accept UDP port 67 from ${bridge}, and ports 53 and 547 for DNS and IPv6`;
    return [problem(ABOUT, `${bridge}: ${mac} gets no offer, although dnsmasq runs`, remedy)];
  }
  const what = `${bridge}: ${mac} is offered ${offered}`;
  if (offered === ip) return [ok(ABOUT, what)];
  return [problem(ABOUT, `${what} instead of ${ip}`, `stop any other DHCP server that this host runs on ${bridge}`)];
}

/** Asking for an offer adds a temporary port to the real bridge, so this asks only if a copy of the firewall's rules drops DHCP. */
export async function checkBlockedOffer(binding: Binding, programs: Programs): Promise<Diagnosis[]> {
  const rules = await readRules(programs);
  if (binding.bridge === undefined || rules.length === 0 || (await tryDhcp(binding.bridge, rules, programs))) return [];
  return checkOffer(binding, programs);
}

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
  if (!programs.find('iptables')) return [unknown(ABOUT, what, `if they do, install iptables and ${repair}`)];
  if (await hasChecksumRule(bridge, programs)) return [];
  const unit = checksumUnit(bridge, programs);
  if (!(await unit.isActive())) return [warning(ABOUT, what, repair)];
  const error = await unit.lastMessage();
  return [
    error
      ? unknown(ABOUT, `${what}. The rule cannot be added: ${error}`)
      : warning(ABOUT, what, `systemctl restart ${unit.name}`),
  ];
}

export async function checkConfinement(programs: Programs, repair: string): Promise<Diagnosis[]> {
  if (appArmorMode() === 'enforce' && appArmorSteps(programs).length > 0) {
    return [problem('AppArmor', `its profile keeps dnsmasq from reading ${DNSMASQ_FOLDER}`, repair)];
  }
  const changes = await seLinuxChanges(programs);
  return changes.map(({ reason, commands }) => warning('SELinux', reason, `try this untested line: ${commands}`));
}
