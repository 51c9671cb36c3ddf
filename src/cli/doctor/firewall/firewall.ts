// Says what this host's firewall does to the guests of a bridge.
import { restartLibvirtCommand } from '../../../features/hypervisors/agent/commands.ts';
import type { Programs } from '../../setup/programs.ts';
import { type Diagnosis, doctorOnly, ok, problem, unknown, warning } from '../diagnosis.ts';
import { DHCP } from '../offer.ts';
import { bridgedTrafficAdvice, frontendOf, guestAccessAdvice } from './advice.ts';
import { mayBlock, readRules, rulesTextOf } from './rules.ts';
import { isForwarding, type TrialAnswers, type TrialLayout, tryDhcp, tryRules } from './trial.ts';

export const FIREWALL = 'Firewall';
export const NEEDS_SUBNET = 'testing the rules needs an IPv4 subnet that this host shares with its guests';
const UNLESS_SPECIFIC = ', unless the rules for single guests let it pass';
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

export interface GuestPath {
  readonly bridge: string;
  /** The networks that are served on the bridge. */
  readonly networks: readonly string[];
  /** Undefined if this host shares no IPv4 subnet with its guests. Only DHCP can be tested then. */
  readonly layout: TrialLayout | undefined;
  /** Whether DHCP tells the guests to use this host as a DNS server. */
  readonly usesHostDns: boolean;
  /** Asks for a VM's offer on the real bridge, and returns undefined if it cannot ask. Absent if DHCP is not to be tested. */
  readonly getsOffer?: (() => Promise<boolean | undefined>) | undefined;
}

export async function checkFirewall(path: GuestPath, programs: Programs): Promise<Diagnosis[]> {
  const { bridge, networks, layout, usesHostDns } = path;
  if (layout?.uplink !== undefined && !isForwarding()) {
    const what = `${bridge}: IP forwarding is off, so guests reach nothing outside their network`;
    return [problem(FIREWALL, what, 'sysctl -w net.ipv4.ip_forward=1')];
  }

  let rules = '';
  const advice = () => guestAccessAdvice(bridge, networks, rules, programs);
  const undecided = async (what: string) =>
    unknown(FIREWALL, what, mayBlock(rules) ? `if guests get no lease or no DNS: ${await advice()}` : undefined);

  let answers: TrialAnswers;
  let isDhcpDropped: boolean;
  try {
    const dumps = await readRules(programs);
    rules = rulesTextOf(dumps);
    answers = layout ? await tryRules(layout, dumps, programs) : {};
    isDhcpDropped = path.getsOffer !== undefined && mayBlock(rules) && !(await tryDhcp(bridge, dumps, programs));
  } catch (error) {
    return [await undecided(`${bridge}: cannot test a copy of the rules: ${(error as Error).message}`)];
  }

  // A rule may accept real guests but not the simulated one, so a VM's own request decides.
  const getsOffer = isDhcpDropped ? await path.getsOffer?.() : true;
  const lacksDns = layout !== undefined && usesHostDns && answers.host === undefined;
  const isRedirected = lacksDns && DNS_REDIRECTION.test(rules);
  const blockade = blockadeOf(path, rules, { dhcp: getsOffer !== true, dns: lacksDns && !isRedirected });
  const forwarding = layout ? forwardingFaultsOf(layout, answers, rules) : [];

  const isSpecific = SPECIFIC_RULE.test(rules);
  const findings: Diagnosis[] = [];
  if (blockade && isSpecific && getsOffer !== false) findings.push(await undecided(blockade.what + UNLESS_SPECIFIC));
  else if (blockade) findings.push(problem(blockade.about, blockade.what, await advice()));
  if (isRedirected) findings.push(unknown(FIREWALL, `${bridge}: cannot test DNS, because a rule redirects it`));
  for (const fault of forwarding) {
    findings.push(isSpecific && fault.level !== 'unknown' ? unknown(FIREWALL, fault.what + UNLESS_SPECIFIC) : fault);
  }

  if (findings.length > 0) return findings;
  return layout ? passedOf(layout, usesHostDns, programs) : [await undecided(`${bridge}: ${NEEDS_SUBNET}`)];
}

/** Describes blocked DHCP and blocked DNS as one fault, because one command opens both. */
function blockadeOf(
  { bridge, layout }: GuestPath,
  rules: string,
  blocked: Readonly<Record<'dhcp' | 'dns', boolean>>,
): Pick<Diagnosis, 'about' | 'what'> | undefined {
  const cause = `because ${frontendOf(rules) ?? "this host's firewall"} blocks`;
  if (blocked.dhcp) {
    const what = blocked.dns ? `no lease and no DNS, ${cause} ports 67 and 53` : `no lease, ${cause} UDP port 67`;
    return { about: DHCP, what: `${bridge}: guests get ${what}` };
  }
  const what = `${bridge}: guests have no DNS, ${cause} port 53 of ${layout?.hostIp ?? 'this host'}`;
  return blocked.dns ? { about: FIREWALL, what } : undefined;
}

function passedOf({ bridge, neighborIp, uplink }: TrialLayout, usesHostDns: boolean, programs: Programs): Diagnosis[] {
  const passed = [
    ...(usesHostDns ? ['DNS'] : []),
    ...(neighborIp === undefined ? [] : ['bridged traffic']),
    ...(uplink === undefined ? [] : ['NAT']),
  ];
  const unchecked = programs.find('nft') ? 'the rules of bridges and single VMs' : 'nftables (nft is not installed)';
  const what = `${bridge}: its rules allow ${new Intl.ListFormat('en').format(passed)}. Not checked: IPv6, TCP, and ${unchecked}`;
  return passed.length === 0 ? [] : [ok(FIREWALL, what)];
}

function forwardingFaultsOf(layout: TrialLayout, { neighbor, outside }: TrialAnswers, rules: string): Diagnosis[] {
  const { bridge, guestIp, neighborIp, uplink } = layout;
  const faults: Diagnosis[] = [];
  if (neighborIp !== undefined && neighbor === undefined) {
    const what = `${bridge}: bridged traffic is dropped, because bridge netfilter sends it through the rules for forwarding`;
    faults.push(problem(FIREWALL, what, bridgedTrafficAdvice(bridge, rules)));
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
