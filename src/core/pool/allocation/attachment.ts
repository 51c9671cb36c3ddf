import { PoolError } from '../../../base/errors.ts';
import { markOf, type MarksChange } from '../../own-labels.ts';
import { shellWord } from '../../../base/shell-quote.ts';
import { isOnHost } from '../decide/host.ts';
import type { Attributes } from '../events/events.ts';

// Each CNI attachment that uses an allocation is stored as a mark on that allocation, so that both change in one commit.

/** A CNI attachment: one interface of a container on a host, set up through one CNI network configuration. */
export interface Attachment extends AttachmentReference {
  readonly host: string;
  /** The mark of the host's machine, if the plugin knows it. */
  readonly machine: string | undefined;
  /** The name of a guest whose attachments may use the address at the same time, as during a live migration. */
  readonly guest: string | undefined;
}

/** The fields that every CNI call provides to identify an attachment. */
export interface AttachmentReference {
  /**
   * The VM whose allocations are searched first. The attachment may belong to another VM, if only the call that created the attachment
   * named that VM.
   */
  readonly vmId: string;
  /** The unique key of the attachment. The keys for one host and configuration have a common prefix. */
  readonly key: string;
  /** From {@link describeAttachment}. */
  readonly description: string;
}

/**
 * The change that removes the marks of attachments and hooks. It is also applied when an allocation moves to another VM, so that the end
 * of the previous VM cannot release the allocation.
 */
export const DETACHED: MarksChange = {
  addedByCni: null,
  byHook: null,
  isStopped: null,
  attachments: null,
  attachedGuest: null,
  machine: null,
} as const;

function attachmentsOf({ meta }: Attributes = {}): [key: string, description: string][] {
  return [...(markOf(meta, 'attachments') ?? [])];
}

export function attachmentKeysOf(attributes: Attributes): string[] {
  return attachmentsOf(attributes).map(([key]) => key);
}

/**
 * Returns the marks that add an attachment to an allocation.
 *
 * @param current the allocation's attributes, or undefined for a new allocation
 * @throws PoolError `host_mismatch` or `mac_taken` if the address is in use elsewhere
 */
export function markAttached(attachment: Attachment, current: Attributes | undefined): MarksChange {
  if (current) refuseSecondUser(attachment, current);
  const { key, description, guest, machine } = attachment;
  return {
    addedByCni: current ? undefined : true,
    attachments: new Map(attachmentsOf(current)).set(key, description),
    attachedGuest: guest,
    // The pods of a guest share its address across machines.
    machine: guest === undefined ? machine : undefined,
  };
}

/**
 * Returns the marks that remove these attachments, or undefined if the allocation is no longer needed and should be released. An
 * allocation that has a host is always kept, because that hypervisor releases it.
 */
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
  const text = `The address of ${vmId} is in use on ${place}: stop it there. If it no longer runs, find that address with ippool list --vm ${shellWord(vmId)}, and release it`;
  throw new PoolError('host_mismatch', text, { vm_id: vmId });
}
