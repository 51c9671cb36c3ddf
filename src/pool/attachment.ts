import { PoolError } from '../errors.ts';
import { isOnHost } from './decide/host.ts';
import type { Attributes } from './events.ts';

// An allocation has one label for each attachment that uses it, so that both change in one commit.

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

type Labels = Readonly<Record<string, string>>;

/** Marks an allocation that an attachment has made. Any other outlives its attachments. */
const ALLOCATED = 'ippool/cni';
/** The guest whose attachments share the address. */
const GUEST = `${ALLOCATED}-guest`;
const PREFIX = `${ALLOCATED}.`;

/** The name of the label that an attachment puts on its allocations. */
export function attachmentLabelOf(key: string): string {
  return PREFIX + key;
}

export function attachmentKeysOf({ meta }: Attributes): string[] {
  return Object.keys(meta?.labels ?? {}).flatMap((name) => (name.startsWith(PREFIX) ? name.slice(PREFIX.length) : []));
}

/** @param current undefined for a new allocation @throws PoolError `host_mismatch` or `mac_taken` if the address is in use elsewhere */
export function labelsWith(attachment: Attachment, current: Attributes | undefined): Labels {
  if (current) refuseSecondUser(attachment, current);
  const { key, description, guest } = attachment;
  const labels = current ? current.meta?.labels : { [ALLOCATED]: 'allocated' };
  return { ...labels, [PREFIX + key]: description, ...(guest !== undefined && { [GUEST]: guest }) };
}

/** Undefined: nothing needs the allocation without these attachments. One with a host is for that hypervisor to release. */
export function labelsWithout(keys: readonly string[], current: Attributes): Labels | undefined {
  const isLast = attachmentKeysOf(current).every((key) => keys.includes(key));
  if (!isLast) return omit(current, (name) => keys.some((key) => name === PREFIX + key));
  const isOurs = current.meta?.labels?.[ALLOCATED] !== undefined && current.host === undefined;
  return isOurs ? undefined : labelsDetached(current);
}

/** For an allocation that goes to another VM, which the attachments of the previous one must not release. */
export function labelsDetached(current: Attributes): Labels {
  return omit(current, (name) => name === ALLOCATED || name === GUEST || name.startsWith(PREFIX));
}

/** For an allocation that a declaration lists: it outlives its attachments, even if one of them has made it. */
export function labelsDeclared(current: Attributes = {}): Labels {
  return omit(current, (name) => name === ALLOCATED);
}

function omit({ meta }: Attributes, isOmitted: (name: string) => boolean): Labels {
  return Object.fromEntries(Object.entries(meta?.labels ?? {}).filter(([name]) => !isOmitted(name)));
}

function refuseSecondUser({ vmId, host, key, guest }: Attachment, current: Attributes): void {
  const labels = current.meta?.labels ?? {};
  const other = attachmentKeysOf(current).find((each) => each !== key);
  const user = other === undefined ? undefined : labels[PREFIX + other];
  if (guest !== undefined) {
    if (user === undefined || labels[GUEST] === guest) return;
    const text = `Another guest with the MAC of ${vmId} runs on ${user}: give each guest its own MAC`;
    throw new PoolError('mac_taken', text, { vm_id: vmId });
  }
  const place = user ?? (isOnHost(current, host) ? undefined : current.host);
  if (place === undefined) return;
  const text = `The address of ${vmId} is in use on ${place}: stop it there, or run ippool vm delete ${vmId} if it no longer runs`;
  throw new PoolError('host_mismatch', text, { vm_id: vmId });
}
