import { command, vrfFlagOf } from '../core/remedy.ts';
import { ago, type LinkFindings, unknownLink } from './finding.ts';
import type { WhySubject } from './subject.ts';

/** Points out the addresses whose VM was reported missing. The link is not broken, because the report may have been incomplete. */
export function leakLinks(subjects: readonly WhySubject[]): LinkFindings[] {
  return subjects.flatMap(({ allocation, network, ip, now }) => {
    const since = allocation.attributes.missing_since;
    if (since === undefined) return [];
    const text = `${ip} may have leaked: its VM was reported missing ${ago(since, now)}`;
    const release = command('release', ip, ...vrfFlagOf(network.vrf));
    return { allocation: unknownLink(text, `If the VM is gone for good, run ${release}`) };
  });
}
