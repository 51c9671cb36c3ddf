// The links from an address to its lease: MAC, host, agent, dnsmasq, start, and lease.
import { hostProblemsOf, isAboutLoss } from '../../../api/values/host-problems.ts';
import { awaitedRemedy } from '../../../api/wording/reconnect-words.ts';
import { LOSS } from '../../../base/wait-words.ts';
import { dhcpObstacleOf } from '../guest/dhcp.ts';
import { macAdviceFor } from '../guest/guest.ts';
import { isInterfaceName } from '../guest/names.ts';
import { isFixedAddress } from '../vms/replacer.ts';
import type { Vm } from '../vms/vm.ts';
import { isStartedByScript, resemblesAgent } from '../../../core/pool/allocation/script-hosts.ts';
import { guestIdOf } from '../../../core/pool/owner/link.ts';
import { foldVm } from '../../../base/uuid.ts';
import type { Host } from '../host-state/table.ts';
import { command } from '../../../core/engine/wording/remedy.ts';
import { describeVm } from '../../../core/engine/wording/vm-words.ts';
import type { LocalDhcp } from '../holds/dhcp-servers.ts';
import { isLimited } from '../../../core/engine/scope/scope.ts';
import { describeWrongLease, wrongLeaseAdvice, wrongLeaseOf } from '../hosts/other-leases.ts';
import type { HostStatus } from '../hosts/status.ts';
import { guestNetworkOf } from '../vms/guest-settings.ts';
import {
  ago,
  ASK_OPERATOR,
  brokenBy,
  brokenLink,
  type LinkFinding,
  type LinkFindings,
  okLink,
  skippedLink,
  unknownLink,
} from './finding.ts';
import { leaseLink, startLink } from './lease.ts';
import { hostLink, macLink } from './placement.ts';
import { type FindingKind, ratingOf } from './ratings.ts';
import type { Sources, WhySubject } from './subject.ts';

/** Returns who is supposed to serve an address by DHCP, or undefined if nobody is, so that the guest needs a static configuration. */
export function dhcpServerOf(
  { hosts, localDhcp }: Sources,
  { scope, network, allocation, host = '' }: WhySubject,
): 'agent' | 'self' | undefined {
  if (dhcpObstacleOf(guestNetworkOf(network)) !== undefined) return undefined;
  if (hosts.all.get(host)?.report.networks.includes(network.id)) return 'agent';
  if (localDhcp?.serves(network.id)) return 'self';
  if (!hosts.isServed(network.id)) return undefined;
  // A limited token must not learn which other hosts have an agent.
  const agents = [...hosts.all.keys()].filter((name) => !isLimited(scope) || hosts.serves(name, network.id));
  if (agents.includes(host) && allocation.attributes.lifetime !== undefined) return undefined;
  const needsNoAgent = host !== '' && isStartedByScript({ network, allocation }) && !resemblesAgent(host, agents);
  return needsNoAgent ? undefined : 'agent';
}

/**
 * Checks the links from MAC to lease, omitting links that do not apply or follow a broken link.
 *
 * @param leased see {@link LocalDhcp.leasedAddresses}
 */
export function followDelivery(
  sources: Sources,
  subject: WhySubject,
  leased: ReadonlySet<string> | undefined,
): LinkFindings {
  const { hosts, localDhcp } = sources;
  const { ip } = subject;
  const server = dhcpServerOf(sources, subject);
  const registered = hosts.all.get(subject.host ?? '');
  if (!server) return { dnsmasq: withoutDhcp(sources, subject, registered) };
  const mac = macLink(sources, subject);
  if (mac.status !== 'ok') {
    // `ippool status` lists a dead or unknown host even if its VMs have no MAC.
    const host = server === 'agent' && mac.status === 'broken' ? hostLink(sources, subject) : undefined;
    return { mac, ...(host && ratingOf(host) && { host }) };
  }
  if (server === 'self') {
    const fault = faultOf('dnsmasq_of_service', subject, localDhcp?.faults);
    if (fault) return { mac, dnsmasq: fault };
    const lease = leaseLink(subject, { guest: 'unknown', lease: leased?.has(ip) ? 'current' : 'none' });
    return { mac, dnsmasq: okLink(`The dnsmasq of the service offers ${ip}`), lease };
  }
  const host = hostLink(sources, subject);
  return { mac, host, ...(host.status === 'ok' && registered && followAgent(sources, subject, registered)) };
}

/**
 * Returns the finding for a network in which ippool runs no DHCP. If the host's agent reports a problem with this network, or serves no
 * network at all, the finding shows the problem, because the agent may be meant to serve this network.
 */
function withoutDhcp(
  { hosts }: Sources,
  { scope, vm, network: { id, cidrText }, ip, host: own }: WhySubject,
  host: Host | undefined,
): LinkFinding {
  const text = `ippool runs no DHCP in ${cidrText}${own !== undefined && hosts.isServed(id) ? ` on ${own}` : ''}`;
  if (host && !host.death && !isLimited(scope)) {
    const { name, networks } = host.report;
    const problem = hostProblemsOf(host.report).find(
      (each) => networks.length === 0 || each.networks?.includes(cidrText),
    );
    if (problem) return unknownLink(`${text}, and the agent on ${name} reports a problem`, problem.text);
  }
  return skippedLink(`${text}, so the guest must configure ${ip} itself: ${configAdviceFor(vm)}`);
}

/** A guest's configuration finds each interface by its MAC or its name, so `vm config` refuses a NIC that has neither. */
function configAdviceFor({ id, nics }: Vm): string {
  const advice = `see ${command('vm config', id)}`;
  const bare = nics.find(({ name, mac }) => mac === undefined && !isInterfaceName(name));
  const places = (bare?.addresses ?? [])
    .filter(isFixedAddress)
    .map(({ network, allocation }) => ({ ip: network.ipAt(allocation.offset), vrf: network.vrf }));
  return places.length === 0 ? advice : `${advice}, which first needs a MAC for the NIC. ${macAdviceFor(places)}`;
}

function followAgent({ hosts, statuses }: Sources, subject: WhySubject, host: Host): LinkFindings {
  const { scope, network, allocation, ip, now } = subject;
  const { name, missing, reports_guests } = host.report;
  const lacking = missing?.find(({ vm_id }) => foldVm(vm_id) === foldVm(guestIdOf(allocation)));
  if (lacking) {
    const remedy = isLimited(scope) ? ASK_OPERATOR : lacking.remedy;
    return { host: brokenLink('missing_from_hypervisor', `The hypervisor on ${name} no longer has this VM`, remedy) };
  }

  const agent = agentLink(statuses.statusOf(scope, host, false), now);
  if (agent.status !== 'ok') return { agent };
  if (!reports_guests) {
    const remedy = `Its reports about guests fail: see journalctl -u ippool-agent on ${name}`;
    const lease = unknownLink('The agent does not report leases', remedy);
    const start = unknownLink('The agent does not report whether the VM runs');
    return { agent, dnsmasq: fromProblems(subject, host), start, lease };
  }

  const guests = hosts.guests.get(name);
  const faults = guests?.faults.filter(({ vrf }) => vrf === network.vrf);
  const fault = faultOf('dnsmasq_of_host', subject, faults);
  if (fault) return { agent, dnsmasq: fault };

  const address = guests?.at({ vrf: network.vrf, ip });
  if (!address || address.mac !== allocation.attributes.mac) {
    const pending = unknownLink('The agent has not reported this yet');
    const remedy = `Try again in a few seconds, and then see ${command('host show', name)}`;
    return { agent, dnsmasq: { ...pending, remedy }, start: pending, lease: pending };
  }

  const dnsmasq = okLink(
    address.external ? `Leaves ${ip} to the other DHCP server, because of --keep-dhcp` : `Offers ${ip}`,
  );
  const wrong = wrongLeaseOf(address);
  const lease: LinkFinding = wrong
    ? {
        status: 'broken',
        kind: 'other_lease',
        text: describeWrongLease('The guest', ip, wrong),
        headline: describeWrongLease(describeVm(allocation), ip, wrong),
        cause: `${address.mac} ${wrong.ip}`,
        ...wrongLeaseAdvice(hosts, name, subject, wrong),
      }
    : leaseLink(subject, address);
  return { agent, dnsmasq, start: startLink(address), lease };
}

function agentLink({ name, status, lastSeen, restoredAt, settings }: HostStatus, now: number): LinkFinding {
  if (restoredAt !== undefined) {
    return brokenLink(
      'awaited_host',
      `${LOSS}, and the agent on ${name} has not registered its VMs again`,
      lastSeen > restoredAt && status === 'online'
        ? `See ${command('host show', name)}. To let the other hosts go on, run ${command('resume', name)}`
        : awaitedRemedy(name, [...settings.values()]),
    );
  }
  if (status !== 'online') {
    return {
      ...brokenLink(
        'offline_host',
        `The agent on ${name} is offline: it last reported ${ago(lastSeen, now)}`,
        `Run ippool doctor on ${name}. If the host is gone, run ${command('host declare-dead', name)}`,
      ),
      cause: name,
    };
  }
  return okLink(`Reported ${ago(lastSeen, now)}`);
}

function faultOf(
  kind: FindingKind,
  { scope, network, ip }: WhySubject,
  faults: LocalDhcp['faults'] = [],
): LinkFinding | undefined {
  const fault = faults.find(({ subjects }) => subjects.includes(network.cidrText) || subjects.includes(ip));
  return fault && brokenBy(kind, scope, fault.text, `dnsmasq cannot serve ${ip}`);
}

/** Derives a finding from the host's problems, while the agent's reports about guests, which name the affected addresses, fail. */
function fromProblems({ scope, network, ip }: WhySubject, { report }: Host): LinkFinding {
  const first = hostProblemsOf(report).find((problem) => !isAboutLoss(problem));
  if (!first) return okLink('The agent reports no problem');

  const { kind, networks, text } = first;
  if (kind === 'dnsmasq' && (networks?.includes(network.cidrText) ?? report.networks.length === 1)) {
    return brokenBy('dnsmasq_of_host', scope, text, `dnsmasq cannot serve ${ip}`);
  }
  return unknownLink('The agent reports a problem, which may affect this VM', isLimited(scope) ? ASK_OPERATOR : text);
}
