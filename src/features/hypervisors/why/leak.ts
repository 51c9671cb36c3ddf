import { AllocationIds } from '../../../core/pool/allocation/allocation-id.ts';
import { shellWord } from '../../../base/shell-quote.ts';
import { ago, type LinkFindings, unknownLink } from './finding.ts';
import type { WhySubject } from './subject.ts';

/** Points out the addresses whose VM or NIC was reported missing. */
export function leakLinks(subjects: readonly WhySubject[]): LinkFindings[] {
  return subjects.flatMap((subject) => {
    const { missing_since, host } = subject.allocation.attributes;
    if (missing_since === undefined) return [];
    const place = host === undefined ? '' : ` on ${host}`;
    const text = `${subject.ip} may have leaked: its VM or NIC${place} was reported missing ${ago(missing_since, subject.now)}`;
    return { allocation: unknownLink(text, remedyOf(subject)) };
  });
}

/** Prefers `reconcile`, which compares again before it releases. Without `--host`, though, it could release the VMs of other hosts. */
function remedyOf(subject: WhySubject): string {
  const { host } = subject.allocation.attributes;
  return host === undefined
    ? `If no guest has this address any more, run ippool release ${new AllocationIds().of(subject)}`
    : `If the VM is gone, list all VMs of ${host} in a file, and run ippool reconcile --live FILE --host ${shellWord(host)}. If all VMs that it shows are gone, add --apply`;
}
