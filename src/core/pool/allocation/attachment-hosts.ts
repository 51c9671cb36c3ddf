// The hosts of CNI attachments; see attachment.ts.
import { type Labeled, markOf } from '../../own-labels.ts';

/** Returns the text for people that is stored with an attachment. It is also the only record of the attachment's host. */
export function describeAttachment(host: string, ifname: string, containerId: string): string {
  return `${host} (${ifname} of ${containerId})`.slice(0, 255);
}

/** Returns the host of each attachment. The allocation itself has a host only if a hypervisor releases it. */
export function attachedHostsOf(labeled: Labeled): string[] {
  return [...(markOf(labeled, 'attachments')?.values() ?? [])].map(hostIn);
}

/** Returns the descriptions of one host's attachments, by their keys. */
export function attachmentsOn(host: string, labeled: Labeled): Map<string, string> {
  return new Map([...(markOf(labeled, 'attachments') ?? [])].filter(([, text]) => hostIn(text) === host));
}

function hostIn(description: string): string {
  return description.split(' ', 1).join();
}
