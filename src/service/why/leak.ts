import { ago, type LinkFindings, unknownLink } from './finding.ts';
import type { WhySubject } from './subject.ts';

/** `reconcile` compares again before it releases. A plain release would trust a report that may have been incomplete. */
const REMEDY = 'If the VM is gone, list all existing VMs in a file, and run ippool reconcile --live FILE --apply';

/** Points out the addresses whose VM or NIC was reported missing. */
export function leakLinks(subjects: readonly WhySubject[]): LinkFindings[] {
  return subjects.flatMap(({ allocation, ip, now }) => {
    const since = allocation.attributes.missing_since;
    if (since === undefined) return [];
    const text = `${ip} may have leaked: its VM or NIC was reported missing ${ago(since, now)}`;
    return { allocation: unknownLink(text, REMEDY) };
  });
}
