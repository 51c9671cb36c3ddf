import { PoolError } from '../errors.ts';
import { isOnHost } from './decide/host.ts';
import type { Attributes } from './events.ts';

// An allocation has one label for each attachment that uses it, so that both change in one commit.

/** One interface of a container, on a host, through one network configuration of CNI. */
export interface Attachment {
  readonly vmId: string;
  readonly host: string;
  /** Identifies it among all attachments. Those of one host and configuration have a common prefix. */
  readonly key: string;
  /** For people; at most 255 characters. */
  readonly description: string;
  /** Whether other attachments of the VM may use the address at the same time, as during a live migration. */
  readonly isShared: boolean;
}

type Labels = Readonly<Record<string, string>>;

/** Marks an allocation that an attachment has made. Any other outlives its attachments. */
const ALLOCATED = 'ippool/cni';
const PREFIX = `${ALLOCATED}.`;

export function attachmentKeysOf({ meta }: Attributes): string[] {
  return Object.keys(meta?.labels ?? {}).flatMap((name) => (name.startsWith(PREFIX) ? name.slice(PREFIX.length) : []));
}

/** @param current undefined for a new allocation @throws PoolError `host_mismatch` if the address is in use elsewhere */
export function labelsWith(attachment: Attachment, current: Attributes | undefined): Labels {
  if (current) refuseSecondUser(attachment, current);
  const labels = current ? current.meta?.labels : { [ALLOCATED]: 'allocated' };
  return { ...labels, [PREFIX + attachment.key]: attachment.description };
}

/** Undefined: nothing needs the allocation without these attachments. */
export function labelsWithout(keys: readonly string[], current: Attributes): Labels | undefined {
  const labels = current.meta?.labels ?? {};
  if (ALLOCATED in labels && attachmentKeysOf(current).every((key) => keys.includes(key))) return undefined;
  return Object.fromEntries(Object.entries(labels).filter(([name]) => !keys.some((key) => name === PREFIX + key)));
}

function refuseSecondUser({ vmId, host, key, isShared }: Attachment, current: Attributes): void {
  if (isShared) return;
  const other = attachmentKeysOf(current).find((each) => each !== key);
  const user = other === undefined ? undefined : current.meta?.labels?.[PREFIX + other];
  const place = user ?? (isOnHost(current, host) ? undefined : current.host);
  if (place === undefined) return;
  const text = `The address of ${vmId} is in use on ${place}: stop it there, or run ippool vm delete ${vmId} if it no longer runs`;
  throw new PoolError('host_mismatch', text, { vm_id: vmId });
}
