import { PoolError } from '../errors.ts';
import { markOf, type MarksChange } from '../marks.ts';
import { isOnHost } from './decide/host.ts';
import type { Attributes } from './events.ts';

// An allocation is marked with each attachment that uses it, so that both change in one commit.

/** One interface of a container, on a host, through one network configuration of CNI. */
export interface Attachment extends AttachmentReference {
  readonly host: string;
  /** The name of a guest whose attachments may use the address at the same time, as during a live migration. */
  readonly guest: string | undefined;
}

/** What every call about an attachment can tell. */
export interface AttachmentReference {
  /** Where to look first. The attachment may belong to another VM, which only the call that made it has named. */
  readonly vmId: string;
  /** Identifies it among all attachments. Those of one host and configuration have a common prefix. */
  readonly key: string;
  /** For people; at most 255 characters. */
  readonly description: string;
}

/** For an allocation that goes to another VM, which the attachments of the previous VM must not release. */
export const DETACHED: MarksChange = { addedByCni: null, attachments: null, attachedGuest: null } as const;

function attachmentsOf({ meta }: Attributes = {}): [key: string, description: string][] {
  return [...(markOf(meta, 'attachments') ?? [])];
}

export function attachmentKeysOf(attributes: Attributes): string[] {
  return attachmentsOf(attributes).map(([key]) => key);
}

/** @param current undefined for a new allocation @throws PoolError `host_mismatch` or `mac_taken` if the address is in use elsewhere */
export function markAttached(attachment: Attachment, current: Attributes | undefined): MarksChange {
  if (current) refuseSecondUser(attachment, current);
  const { key, description, guest } = attachment;
  return {
    addedByCni: current ? undefined : true,
    attachments: new Map(attachmentsOf(current)).set(key, description),
    attachedGuest: guest,
  };
}

/** Undefined if nothing needs the allocation without these attachments. If it has a host, that hypervisor releases it. */
export function markDetached(keys: readonly string[], current: Attributes): MarksChange | undefined {
  const others = attachmentsOf(current).filter(([key]) => !keys.includes(key));
  if (others.length > 0) return { attachments: new Map(others) };
  return markOf(current.meta, 'addedByCni') && current.host === undefined ? undefined : DETACHED;
}

function refuseSecondUser({ vmId, host, key, guest }: Attachment, current: Attributes): void {
  const [, user] = attachmentsOf(current).find(([other]) => other !== key) ?? [];
  if (guest !== undefined) {
    if (user === undefined || markOf(current.meta, 'attachedGuest') === guest) return;
    const text = `Another guest with the MAC of ${vmId} runs on ${user}: give each guest its own MAC`;
    throw new PoolError('mac_taken', text, { vm_id: vmId });
  }
  const place = user ?? (isOnHost(current, host) ? undefined : current.host);
  if (place === undefined) return;
  const text = `The address of ${vmId} is in use on ${place}: stop it there, or run ippool vm delete ${vmId} if it no longer runs`;
  throw new PoolError('host_mismatch', text, { vm_id: vmId });
}
