import { markOf } from '../own-labels.ts';
import { inflect } from '../../base/plural.ts';
import type { Attributes } from '../pool/allocation/attributes.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import { isStartedByScript } from '../pool/allocation/script-hosts.ts';
import { isUuid } from '../../base/uuid.ts';
import { shellWord } from '../../base/shell-quote.ts';
import type { ListSurvey } from './vm-list.ts';

/** The findings that suggest that a list of live VMs was compared with the wrong allocations. */
export interface ReclaimDoubts {
  /** If the request names no host: the hosts that have missing VMs and no VM in the list. */
  readonly unlistedHosts: readonly string[];
  /** The listed VMs that are recorded for a host other than the request's, and those hosts. */
  readonly elsewhere: { readonly vms: ReadonlySet<string>; readonly hosts: ReadonlySet<string> };
  /** The missing VMs whose addresses another program releases; see {@link hasOwnCleanup}. */
  readonly withOwnCleanup: ReadonlySet<string>;
  /** Whether the list has VMs, but the request has selected no allocation. */
  readonly hasNoMatch: boolean;
}

/** What reclaiming must know about the hosts that run an agent. */
export interface GuardingHosts {
  /** Whether a host's guests may have addresses in the network with this ID, because the host serves it or used to. */
  guards(host: string, network: string): boolean;
}

const MAX_NAMES = 5;

/** Whether vm-run.sh, a container runtime, or OVN releases an allocation. A hypervisor's list of VMs usually lacks these guests. */
export function hasOwnCleanup({ lifetime, meta }: Attributes): boolean {
  return (lifetime ?? markOf(meta, 'attachments') ?? markOf(meta, 'ovnReferences')) !== undefined;
}

/**
 * Whether an agent releases an allocation: it has started or linked the VM, or the VM is in a network that it serves and looks like one of
 * its domains. The second test covers VMs that have yet to start, and those that a hook or an earlier release has registered.
 */
export function isReleasedByAgent(hosts: GuardingHosts, located: LocatedAllocation): boolean {
  const { vm_id, attributes } = located.allocation;
  const { host, mac, epoch, linked_uuid } = attributes;
  if ((epoch ?? linked_uuid) !== undefined) return true;
  if (host === undefined || mac === undefined || !hosts.guards(host, located.network.id)) return false;
  return isUuid(vm_id) || !isStartedByScript(located);
}

/** @param host the host whose list was compared */
export function reclaimWarningsOf(doubts: ReclaimDoubts, host = 'HOST'): string[] {
  const { unlistedHosts, elsewhere, withOwnCleanup, hasNoMatch } = doubts;
  const warnings = unlistedHosts.length > 0 ? [unlistedHostsWarning(unlistedHosts)] : [];
  if (elsewhere.vms.size > 0) {
    const { vms, hosts } = elsewhere;
    warnings.push(
      `The listed ${named('VM', vms)} ${inflect(vms.size, 'is', 'are')} recorded for the ${named('host', hosts)}, not for ${host}. ${otherHostRemedy(host, hosts)}`,
    );
  } else if (hasNoMatch) {
    warnings.push('No allocation was compared with the list: check the name of the host, and the other filters');
  }
  if (withOwnCleanup.size > 0) {
    warnings.push(
      `The missing ${named('VM', withOwnCleanup)} may still exist: an address with a lifetime belongs to a script such as vm-run.sh, and one from CNI or OVN to a container. Add such VMs to the list, or leave them out with a filter, before their addresses are released`,
    );
  }
  return warnings;
}

/** Returns why a complete list that lacks some of its host's VMs is probably not about them, or undefined if it can be trusted. */
export function whyNotOwnList(host: string, survey: ListSurvey, isForThisPool = false): string | undefined {
  const { list, hasKnown, foreignHosts } = survey;
  if (foreignHosts) {
    const recorded = foreignHosts.size === 0 ? 'other hosts' : `the ${named('host', foreignHosts)}`;
    return `All listed VMs that have an address are recorded for ${recorded}, not for ${host}. ${otherHostRemedy(host, foreignHosts)}`;
  }
  if (hasKnown || isForThisPool || list.ids.size === 0) return undefined;
  return 'No listed VM has an address. List the IDs with which the addresses were allocated, not the names of the VMs. If ippool has lost these VMs, as after a restore, list each with its vm_id and ip';
}

function otherHostRemedy(host: string, recorded: ReadonlySet<string>): string {
  const [from = 'HOST'] = recorded.size === 1 ? recorded : [];
  return `If that is this host, repeat with its recorded name. If a VM has moved here, run ippool vm move VM --to ${shellWord(host)} --force --from ${shellWord(from)}`;
}

/** Returns the warning for hosts that have no VM in the list. The caller may have compared one host's list with the VMs of all hosts. */
export function unlistedHostsWarning(hosts: readonly string[]): string {
  return `The list names no VM of the ${named('host', hosts)}, so all VMs there count as missing. If the list covers only one host, name it with --host, or with host in the request`;
}

/** Formats a noun with its first few names, such as `hosts hv1, hv2`. */
function named(noun: string, all: Iterable<string>): string {
  const names = [...all];
  const more = names.length > MAX_NAMES ? ` and ${names.length - MAX_NAMES} more` : '';
  return `${inflect(names.length, noun)} ${names.slice(0, MAX_NAMES).join(', ')}${more}`;
}
