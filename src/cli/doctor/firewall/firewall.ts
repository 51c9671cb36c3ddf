// Says what this host's firewall does to the guests of a bridge.
import { restartLibvirtCommand } from '../../../features/hypervisors/agent/commands.ts';
import { enclosingNetwork, formatCidr } from '../../../base/net/cidr.ts';
import { shellWord } from '../../../base/shell-quote.ts';
import type { Programs } from '../../setup/programs.ts';
import { dnsRule, firewallAdvice, isProxmoxFirewall } from '../../setup/proxmox/firewall.ts';
import { type Diagnosis, doctorOnly, ok, problem, unknown, warning } from '../diagnosis.ts';
import { type Dump, readRules } from './rules.ts';
import { isForwarding, type TrialAnswers, type TrialLayout, tryRules } from './trial.ts';

export const FIREWALL = 'Firewall';
/**
 * Matches a rule that may accept real guests, but not the simulated ones: it depends on a guest's port or MAC, on an interface group, or on
 * a program that reads a packet queue.
 */
const SPECIFIC_RULE =
  /(?:--physdev-(?:in|out) |--mac-source|ether [sd]addr|[io]ifgroup).*(?:ACCEPT|accept)|NFQUEUE|\bqueue /;
/** Matches a rule that redirects DNS to another resolver, which does not exist in the simulated network. */
const DNS_REDIRECTION = /dport 53\b.*\b(?:dnat|redirect)\b/i;
/**
 * Matches a rule that blocks port 53 or the outside address range, which the test packets use. With such a rule, a lost test packet says
 * nothing about other traffic.
 */
const RULE_AGAINST_TRIAL = /dport 53\b.*\b(?:drop|reject)\b|203\.0\.113\.0\/24/i;

export interface GuestPath extends TrialLayout {
  /** Whether DHCP tells the guests to use this host as a DNS server. */
  readonly usesHostDns: boolean;
}

export async function checkFirewall(path: GuestPath, programs: Programs): Promise<Diagnosis[]> {
  const { bridge, uplink, neighborIp, usesHostDns } = path;
  if (uplink !== undefined && !isForwarding()) {
    const what = `${bridge}: IP forwarding is off, so guests reach nothing outside their network`;
    return [problem(FIREWALL, what, 'sysctl -w net.ipv4.ip_forward=1')];
  }

  let rules: Dump[];
  let answers: TrialAnswers;
  try {
    rules = await readRules(programs);
    answers = await tryRules(path, rules, programs);
  } catch (error) {
    return [unknown(FIREWALL, `${bridge}: cannot test a copy of the rules: ${(error as Error).message}`)];
  }

  const text = rules.map((dump) => dump.text).join('\n');
  const faults = [...dnsFaultsOf(path, answers, text), ...forwardingFaultsOf(path, answers, text)];
  if (faults.some(({ level }) => level !== 'unknown') && SPECIFIC_RULE.test(text)) {
    return faults.map(({ what }) => unknown(FIREWALL, `${what}, unless the rules for single guests let it pass`));
  }
  if (faults.length > 0) return faults;

  const passed = [
    ...(usesHostDns ? ['DNS'] : []),
    ...(neighborIp === undefined ? [] : ['bridged traffic']),
    ...(uplink === undefined ? [] : ['NAT']),
  ];
  const unchecked = programs.find('nft') ? 'the rules of bridges and single VMs' : 'nftables (nft is not installed)';
  const what = `${bridge}: its rules allow ${new Intl.ListFormat('en').format(passed)}. Not checked: IPv6, TCP, and ${unchecked}`;
  return passed.length === 0 ? [] : [ok(FIREWALL, what)];
}

function dnsFaultsOf(
  { bridge, hostIp, prefixLength, usesHostDns }: GuestPath,
  { host }: TrialAnswers,
  rules: string,
): Diagnosis[] {
  if (!usesHostDns || host !== undefined) return [];
  if (DNS_REDIRECTION.test(rules)) {
    return [unknown(FIREWALL, `${bridge}: cannot test DNS, because a rule redirects it`)];
  }
  const what = `${bridge}: guests have no DNS, because port 53 of ${hostIp} is blocked`;
  const subnet = enclosingNetwork(`${hostIp}/${prefixLength}`);
  if (subnet && isProxmoxFirewall(rules)) {
    return [problem(FIREWALL, what, firewallAdvice([dnsRule(bridge, formatCidr(subnet))]))];
  }
  return [problem(FIREWALL, what, remediesFor(shellWord(bridge), rules).dns)];
}

function forwardingFaultsOf(path: GuestPath, { neighbor, outside }: TrialAnswers, rules: string): Diagnosis[] {
  const { bridge, guestIp, neighborIp, uplink } = path;
  const faults: Diagnosis[] = [];
  if (neighborIp !== undefined && neighbor === undefined) {
    const what = `${bridge}: bridged traffic is dropped, because bridge netfilter sends it through the rules for forwarding`;
    faults.push(problem(FIREWALL, what, remediesFor(shellWord(bridge), rules).bridged));
  }
  const reload = `to restore libvirt's rules, run: ${restartLibvirtCommand('virtnetworkd')}`;
  if (outside === guestIp) {
    faults.push(problem(FIREWALL, `${bridge}: there is no NAT rule, so guests get no answers from outside`, reload));
  }
  if (uplink !== undefined && outside === undefined) {
    const remedy = `${reload}. If that does not help, let the firewall forward from ${bridge}, and the replies to it`;
    // A site may cut its guests off on purpose.
    faults.push(
      doctorOnly('advice', warning(FIREWALL, `${bridge}: traffic between guests and ${uplink} is dropped`, remedy)),
    );
  }
  if (faults.length === 0 || !(DNS_REDIRECTION.test(rules) || RULE_AGAINST_TRIAL.test(rules))) return faults;
  const cause = 'there are special rules for port 53 or 203.0.113.0/24, which the test packets use';
  return [unknown(FIREWALL, `${bridge}: cannot test forwarding, because ${cause}`)];
}

/** Returns the remedies for blocked DNS and for blocked bridged traffic, for ufw, firewalld, or plain iptables. */
function remediesFor(bridge: string, rules: string): Record<'dns' | 'bridged', string> {
  if (rules.includes('ufw-user-input')) {
    return {
      dns: `ufw allow in on ${bridge} to any port 53`,
      bridged: `ufw route allow in on ${bridge} out on ${bridge}`,
    };
  }
  const zone = `--zone="$(firewall-cmd --get-zone-of-interface=${bridge} || firewall-cmd --get-default-zone)"`;
  const inZone = (flags: string) => `firewall-cmd --permanent ${zone} ${flags} && firewall-cmd --reload`;
  const isFirewalld = rules.includes('table inet firewalld');
  const accept = `accept it in your firewall, for example with: iptables -I FORWARD -i ${bridge} -o ${bridge} -j ACCEPT`;
  return {
    dns: isFirewalld
      ? inZone('--add-service=dns')
      : `let this host's firewall accept UDP and TCP port 53 from ${bridge}`,
    bridged: isFirewalld && !rules.includes('DOCKER') ? inZone(`--add-interface=${bridge}`) : accept,
  };
}
