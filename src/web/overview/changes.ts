import { AGENTS_PROVIDER } from '../../api/wording/drift-words.ts';
import type { AuditEntry } from '../../client/client.ts';
import { auditSentenceOf } from '../audit/sentence.ts';

/** A summary of the changes that one request has made. */
export interface ChangeSummary {
  readonly id: string;
  readonly at: string;
  readonly text: string;
  readonly user: string;
}

/** Entries that are this many milliseconds or more apart count as separate requests, because clients may reuse a request ID. */
const SAME_REQUEST_MS = 5000;

/**
 * Groups audit entries by request, and returns one summary for each request. It skips ippool's own bookkeeping, including holds, the
 * reservations that it adds and removes by itself. Both `entries` and the result have the newest first.
 *
 * @param isCut whether older entries are missing, so that the oldest request may be incomplete
 */
export function summarizeChanges(entries: readonly AuditEntry[], isCut = false): ChangeSummary[] {
  const requests: [AuditEntry, ...AuditEntry[]][] = [];
  for (const entry of withoutHolds(entries.filter((each) => !isBookkeeping(each)).reverse())) {
    const request = requests.findLast(([first]) => isSameRequest(first, entry));
    if (request) request.push(entry);
    else requests.push([entry]);
  }
  const oldest = isCut ? entries.at(-1) : undefined;
  return requests.reverse().map(([first, ...rest]) => {
    const last = rest.at(-1) ?? first;
    const isIncomplete = oldest && isSameRequest(oldest, first);
    const text = isIncomplete ? `${auditSentenceOf(last)}, among other changes` : describeEntries(first, rest);
    return { id: first.id, at: first.timestamp, user: first.user, text };
  });
}

/** Whether an entry records only ippool's own work. The audit log still shows it. */
function isBookkeeping({ action, resource, details }: AuditEntry): boolean {
  if (action === 'provider_set') return resource === AGENTS_PROVIDER;
  if (action === 'provider_synced') return details.status === 'succeeded';
  return ['call_begun', 'call_ended', 'mark_forgotten'].includes(action);
}

/**
 * Removes the entries that add and end holds. The end of a hold looks like the end of any reservation, so it is recognized by the earlier
 * entry that added the hold.
 *
 * @param entries the oldest first
 */
function withoutHolds(entries: readonly AuditEntry[]): AuditEntry[] {
  const open = new Map<string, number>();
  return entries.filter(({ action, resource, details }) => {
    const key = JSON.stringify([details.vrf, resource]);
    const count = open.get(key) ?? 0;
    if (action === 'reservation_added' && 'held_for' in details) open.set(key, count + 1);
    else if (action === 'reservation_removed' && count > 0) open.set(key, count - 1);
    else return true;
    return false;
  });
}

function isSameRequest(first: AuditEntry, later: AuditEntry): boolean {
  const isClose = Date.parse(later.timestamp) - Date.parse(first.timestamp) < SAME_REQUEST_MS;
  return isClose && first.request_id === later.request_id && first.user === later.user;
}

function describeEntries(first: AuditEntry, rest: readonly AuditEntry[]): string {
  const [second, third] = rest;
  const text = auditSentenceOf(first);
  if (!second) return text;
  const isAlike =
    first.action.startsWith('ip_') &&
    rest.every((each) => auditSentenceOf({ ...each, resource: first.resource }) === text);
  if (isAlike) return auditSentenceOf({ ...first, resource: `${rest.length + 1} addresses` });
  return third ? `${text}, and ${rest.length} more changes` : `${text}. ${auditSentenceOf(second)}`;
}
