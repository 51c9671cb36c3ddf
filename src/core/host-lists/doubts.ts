// The signs that a list is broken, or was compared with the wrong allocations. Strong signs refuse it, and weak ones cause a warning.
import { PoolError } from '../../base/errors.ts';
import { inflect } from '../../base/plural.ts';
import { shellWord } from '../../base/shell-quote.ts';
import type { ListComparison } from './compare.ts';
import type { ReceivedList } from './list.ts';
import type { ListSurvey } from './understand.ts';

const MAX_NAMES = 5;
const EMPTY_HOST = 'live is empty: if the host has no VMs, repeat with allow_empty (--empty, or "allow_empty":true)';

/** Returns why a list must mark and release nothing, or undefined if it can be trusted. @param survey only a complete list has one */
export function whyListIsUnsafe(
  list: ReceivedList,
  survey: ListSurvey | undefined,
  comparison: ListComparison,
): string | undefined {
  if (!survey) return whyIncomplete(list, comparison);
  if (comparison.missing.length === 0) return undefined;

  // A listing of a folder that is not mounted is empty too.
  if (list.ids.size === 0) return list.request.allowsEmpty ? undefined : EMPTY_HOST;
  return whyNotOwn(list, survey);
}

export function unsafeListError(
  reason: string,
  { request, ids }: ReceivedList,
  survey: ListSurvey | undefined,
  findings: object,
): PoolError {
  return new PoolError('unsafe_reconcile', reason, {
    field: 'live',
    ...findings,
    ...(request.hosts && ids.size === 0 && { empty: true }),
    ...(survey?.hasKnown === false && { unknown: true }),
  });
}

/** A list that does not claim to be complete is refused if it is empty, or lacks more than half of the allocations. */
function whyIncomplete(
  { request: { hosts, allowsEmpty }, ids }: ReceivedList,
  comparison: ListComparison,
): string | undefined {
  const { checked, missing, unlistedHosts } = comparison;
  const isEmpty = ids.size === 0;
  if (isEmpty ? hosts && allowsEmpty : missing.length * 2 <= checked) return undefined;

  if (isEmpty && hosts) return EMPTY_HOST;

  const why = isEmpty ? 'live is empty' : `${missing.length} of ${checked} allocations are missing from live`;
  // With force, the list would count for those hosts too.
  if (unlistedHosts.length > 0) return `${why}. ${unlistedHostsWarning(unlistedHosts)}`;
  return `${why}: check that the list of VMs is complete, then repeat with host and "complete":true, or once with force (--force, or "force":true)`;
}

/** A complete list is refused if it seems to be about another host, or about no VM of this pool. */
function whyNotOwn(
  { source: { host }, entries }: ReceivedList,
  { hasKnown, foreignHosts }: ListSurvey,
): string | undefined {
  if (foreignHosts) {
    const recorded = foreignHosts.size === 0 ? 'other hosts' : `the ${named('host', foreignHosts)}`;
    return `All listed VMs that have an address are recorded for ${recorded}, not for ${host}. ${otherHostRemedy(host, foreignHosts)}`;
  }

  if (hasKnown || entries.some(({ networks }) => networks.length > 0)) return undefined;
  return 'No listed VM has an address. List the IDs with which the addresses were allocated, not the names of the VMs. If ippool has lost these VMs, as after a restore, list each with its vm_id and ip';
}

export function listWarningsOf({ source: { host }, ids, entries }: ReceivedList, comparison: ListComparison): string[] {
  const { unlistedHosts, elsewhere, checked, skipped } = comparison;
  // If the list has entries, their repair names the real cause.
  const hasNoMatch = checked + skipped === 0 && ids.size > 0 && entries.length === 0;

  const warnings = unlistedHosts.length > 0 ? [unlistedHostsWarning(unlistedHosts)] : [];
  if (elsewhere.vms.size > 0) {
    const { vms, hosts } = elsewhere;
    warnings.push(
      `The listed ${named('VM', vms)} ${inflect(vms.size, 'is', 'are')} recorded for the ${named('host', hosts)}, not for ${host}. ${otherHostRemedy(host, hosts)}`,
    );
  } else if (hasNoMatch) {
    warnings.push('No allocation was compared with the list: check the name of the host, and the other filters');
  }
  return warnings;
}

function otherHostRemedy(host: string, recorded: ReadonlySet<string>): string {
  const [from = 'HOST'] = recorded.size === 1 ? recorded : [];
  return `If that is this host, repeat with its recorded name. If a VM has moved here, run ippool vm move VM --to ${shellWord(host)} --force --from ${shellWord(from)}`;
}

/** Returns the warning for hosts that have no VM in the list. The caller may have compared one host's list with the VMs of all hosts. */
function unlistedHostsWarning(hosts: readonly string[]): string {
  return `The list names no VM of the ${named('host', hosts)}, so the VMs there were skipped. To compare the VMs of one host, name it with --host, or with host in the request`;
}

/** Formats a noun with its first few names, such as `hosts hv1, hv2`. */
function named(noun: string, all: Iterable<string>): string {
  const names = [...all];
  const more = names.length > MAX_NAMES ? ` and ${names.length - MAX_NAMES} more` : '';
  return `${inflect(names.length, noun)} ${names.slice(0, MAX_NAMES).join(', ')}${more}`;
}
