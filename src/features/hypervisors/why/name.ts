// Checks the `dns` link: whether a VM's host name and aliases resolve.
import { abbreviateNames } from '../../../base/abbreviate.ts';
import { isMeantToBeShared } from '../../checks/intended-names.ts';
import { dnsNameOf } from '../../checks/name-hashes.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import { isSameVm } from '../../../core/pool/owner/normalize.ts';
import { DnsDomains, isInDomain } from '../../../base/net/host-name.ts';
import type { GuestAddressState } from '../host-state/guests.ts';
import { command, vrfFlagOf } from '../../../core/engine/wording/remedy.ts';
import { isLimited } from '../../../core/engine/scope/scope.ts';
import { dhcpServerOf } from './delivery.ts';
import {
  brokenBy,
  brokenLink,
  type LinkFinding,
  type LinkFindings,
  okLink,
  skippedLink,
  unknownLink,
} from './finding.ts';
import { type SiteDnsStatus, type Sources, subjectsOf, type WhySubject } from './subject.ts';

/** An update of the DNS server that lags by more than this many seconds is considered stuck. */
const MAX_LAG = 5;

/**
 * Returns undefined for a range, or if neither dnsmasq nor the site's DNS server is responsible for the address's names.
 *
 * @param delivery the findings for the earlier links
 * @param holders see `SharedNames.holdersOf`
 */
export function nameLink(
  sources: Sources,
  subject: WhySubject,
  delivery: LinkFindings,
  holders: readonly LocatedAllocation[] = [],
): LinkFinding | undefined {
  const finding = servedNameLink(sources, subject, delivery);
  const isReported = finding?.kind === 'duplicate_name';
  if (!isReported && (finding?.status === 'broken' || !hasOtherVm(subject, holders))) return finding;
  const isOn = sources.switches?.isOn('duplicate_name', sources.tenants.nameOf(subject.network)) ?? true;
  if (isOn && ![subject, ...holders].every(isMeantToBeShared)) return sharedNameLink(subject, holders);
  return isReported ? okLink(`${finding.text}, shared with other VMs on purpose`) : finding;
}

function hasOtherVm({ vm }: WhySubject, holders: readonly LocatedAllocation[]): boolean {
  return holders.some(
    ({ allocation: { vm_id } }) => !isSameVm(vm_id, vm.id) && !isSameVm(vm_id, vm.linkedUuid ?? vm.id),
  );
}

function sharedNameLink(subject: WhySubject, holders: readonly LocatedAllocation[]): LinkFinding {
  const { network, allocation } = subject;
  const name = dnsNameOf(network, allocation) ?? '';
  const { vm_id, attributes } = ([subject, ...holders].find((each) => !isMeantToBeShared(each)) ?? subject).allocation;
  const intend = command('vm set', vm_id, '--aliases', attributes.hostname ?? name, ...vrfFlagOf(network.vrf));
  // The VM that got the name last is probably the copy.
  const newest = holders.toSorted((a, b) => a.allocation.allocated_at - b.allocation.allocated_at).at(-1) ?? subject;
  const remedy = `Rename one of them in its hypervisor, or with ${renaming(newest)}. If they share the name on purpose, make it an alias of each, as in ${intend}`;
  const vms = [...new Map(holders.map((each) => [each.allocation.vm_id, describeHolder(each)])).values()];
  return {
    ...brokenLink('duplicate_name', `${name} also resolves to another VM with the same host name`, remedy),
    ...(vms.length > 1 && { headline: `${name} resolves to several VMs: ${abbreviateNames(vms)}` }),
    cause: `${network.vrf} ${name}`,
  };
}

function describeHolder({ network, allocation: { vm_id, offset, attributes } }: LocatedAllocation): string {
  return `${vm_id} (${network.ipAt(offset)}${attributes.host === undefined ? '' : ` on ${attributes.host}`})`;
}

function servedNameLink(sources: Sources, subject: WhySubject, delivery: LinkFindings): LinkFinding | undefined {
  const { network, allocation, ip } = subject;
  const { hostname, meta } = allocation.attributes;
  const space = { domain: network.settings.meta?.domain };
  const site = space.domain === undefined ? undefined : sources.siteDns?.();
  const hasDnsmasq = delivery.lease !== undefined;
  if ((!site && !hasDnsmasq) || allocation.size > 1n) return undefined;

  const { name, aliases } = new DnsDomains([space]).qualifyAll({ name: hostname, aliases: meta?.aliases }, space);
  if (hostname !== undefined && name === undefined) {
    return brokenLink(
      'invalid_name',
      `DNS cannot serve the host name "${hostname}" of ${ip}`,
      `Use letters, digits, and hyphens, and dots only in a network with a DNS domain: ${renaming(subject)}`,
    );
  }

  const names = name === undefined ? aliases : [name, ...aliases];
  if (names.length === 0) return skippedLink(`${ip} has no host name`);
  const findings = names.flatMap((each) => {
    const inSite = site && inSiteDns(subject, each, site);
    if (!hasDnsmasq) return inSite ?? [];
    const local =
      delivery.dnsmasq?.status === 'ok'
        ? inDnsmasq(sources, subject, each, each !== name)
        : unknownLink(`dnsmasq may not serve ${each}`);
    return local.status === 'broken' ? local : (inSite ?? local);
  });

  if (findings.length === 0) return undefined;
  const first = (wanted: LinkFinding['status']) => findings.find(({ status }) => status === wanted);
  return first('broken') ?? first('unknown') ?? okLink(findings.map(({ text }) => text).join(', '));
}

/** Checks a name in dnsmasq. The finding does not reveal who else has the name, because that may be another tenant. */
function inDnsmasq(sources: Sources, subject: WhySubject, name: string, isAlias: boolean): LinkFinding {
  const { host = '' } = subject;
  const isLocal = dhcpServerOf(sources, subject) === 'self';
  if (!isLocal && !sources.hosts.all.get(host)?.report.reports_guests) {
    return unknownLink(`The agent does not report whether it serves ${name}`);
  }
  const fault = isLocal ? localFaultOf(sources, subject) : reportedFaultOf(sources, subject);
  if (fault?.name !== name) return okLink(name);
  // nameLink decides whether that is a fault, and words it.
  if (fault.kind === 'shared') return { status: 'broken', kind: 'duplicate_name', text: name };
  return brokenLink(
    'taken_name',
    `${name} is taken, and does not resolve to this VM`,
    `Choose another name: ${renaming(subject, isAlias ? name : undefined)}`,
  );
}

function localFaultOf({ localDhcp }: Sources, { scope, vm, ip, now }: WhySubject): GuestAddressState['name_fault'] {
  const own = subjectsOf(scope, vm, now).map((each) => each.ip);
  const fault = localDhcp?.nameFaultAt(ip, own);
  // A limited token may not see all of the VM's addresses, and the hidden addresses would look like another VM's.
  return fault?.kind === 'shared' && isLimited(scope) ? undefined : fault;
}

function reportedFaultOf({ hosts }: Sources, { network, ip, host = '' }: WhySubject): GuestAddressState['name_fault'] {
  return hosts.guests.get(host)?.at({ vrf: network.vrf, ip })?.name_fault;
}

/** @param alias the alias to replace, perhaps with its domain; undefined for the host name */
function renaming({ network, allocation }: LocatedAllocation, alias?: string): string {
  const isMeant = (each: string) =>
    [`${alias}.`, `${alias}`].includes(each.toLowerCase()) || alias?.startsWith(`${each.toLowerCase()}.`);
  const stored = allocation.attributes.meta?.aliases?.find(isMeant) ?? alias;
  const flags = alias === undefined ? ['--hostname', 'NAME'] : ['--aliases', `NAME,${stored}-`];
  return command('allocation edit', network.ipAt(allocation.offset), ...vrfFlagOf(network.vrf), ...flags);
}

/** Checks a name in the site's DNS server. Returns undefined if the name is in none of the zones. */
function inSiteDns({ scope, ip }: WhySubject, name: string, { active, zones }: SiteDnsStatus): LinkFinding | undefined {
  if (!active) return unknownLink(`Only the node that updates the DNS server knows whether it has ${name}`);
  const [zone] = zones.filter((each) => isInDomain(name, each.zone)).sort((a, b) => b.zone.length - a.zone.length);
  if (!zone) return undefined;
  const index = zone.problem_details.findIndex((each) => each.name === name);
  // If tenants compete for a name, the problem mentions only the first address that was left out, which may belong to another VM.
  const isOfOther = (zone.problem_details[index]?.ip ?? ip) !== ip;
  const problem = zone.error ?? (isOfOther ? undefined : zone.problems[index]);
  if (problem !== undefined) {
    return {
      ...brokenBy('site_dns', scope, problem, `ippool cannot update ${name} in the DNS server`),
      cause: problem,
    };
  }
  const isCertain = !isOfOther && zone.failed_names === zone.problems.length && zone.lag_seconds <= MAX_LAG;
  return isCertain ? okLink(name) : unknownLink(`The DNS server lacks some updates, which may include ${name}`);
}
