import { TimeSlicer } from '../../base/timing/time-slicer.ts';
import type { Scope } from '../engine/scope/scope.ts';
import type { Allocation } from '../pool/allocation/allocation.ts';
import { isOnHost } from '../pool/decide/host.ts';
import type { Owner } from '../pool/events/events.ts';
import { guestIdOf } from '../pool/owner/link.ts';
import { canonicalHost } from '../pool/owner/normalize.ts';
import { foldVm } from '../../base/uuid.ts';
import type { RequestedAllocation } from './request-types.ts';
import type { VmAddresses } from './vm-addresses.ts';

/** An address that a VM has, according to a complete list. It usually repeats the response that allocated the address. */
export interface LiveEntry {
  readonly owner: Owner;
  /** Canonical text. */
  readonly ip: string;
  /** The ID, the CIDR, and the VRF that the address's network had. */
  readonly networkId?: string | undefined;
  readonly cidr?: string | undefined;
  readonly vrf?: string | undefined;
  /** When it was allocated, and when its lease ends, in milliseconds since 1970. */
  readonly allocatedAt?: number | undefined;
  readonly expiresAt?: number | undefined;
  /** Reads the rest of the allocation, which only a repair needs. @throws PoolError `invalid_request` */
  readonly details: () => Pick<RequestedAllocation, 'attributes' | 'count' | 'prefixLength'>;
}

/** The cost of looking up a VM; see {@link TimeSlicer.isDue}. */
const LOOK_UP = 8;

/** The VMs that a list names. */
export class LiveVms {
  /** Folded; see {@link foldVm}. */
  readonly ids = new Set<string>();
  /** The words that are not the ID of a known VM, and so may be host names, in their canonical spelling. */
  readonly names = new Set<string>();

  has(allocation: Allocation): boolean {
    const { ids } = this;
    return ids.has(foldVm(allocation.vm_id)) || ids.has(guestIdOf(allocation)) || this.nameOf(allocation) !== undefined;
  }

  /** Returns the one of {@link names} that is an allocation's host name, with or without its domain. */
  nameOf({ attributes: { hostname } }: Allocation): string | undefined {
    if (hostname === undefined || this.names.size === 0) return undefined;
    const name = canonicalHost(hostname);
    return [name, ...name.split('.', 1)].find((each) => this.names.has(each));
  }
}

/** A list, with what the pool knew about its VMs when it arrived. Only a complete list is looked up. */
export interface ListSurvey {
  readonly list: LiveVms;
  /** The listed IDs that have no address. */
  readonly unknown: readonly string[];
  /** Whether a listed VM has an address. */
  readonly hasKnown: boolean;
  /** If all listed VMs that have an address are recorded for other hosts: those of the hosts that the caller may learn of. */
  readonly foreignHosts: ReadonlySet<string> | undefined;
}

interface SentList {
  /** The host of a complete list. */
  readonly completeFor: string | undefined;
  readonly live: Iterable<string>;
  readonly addresses: readonly LiveEntry[];
}

export async function surveyList(vms: VmAddresses, scope: Scope, sent: SentList): Promise<ListSurvey> {
  const { completeFor: host, live, addresses } = sent;
  const list = new LiveVms();
  const slicer = new TimeSlicer();
  const withAddress = new Set<string>();
  const otherHosts = new Set<string>();
  await slicer.each(addresses, ({ owner }) => withAddress.add(foldVm(owner.vm_id)));
  // Otherwise the entries of a timer that was copied with its host's token would pass for lost addresses, and release that host's VMs.
  const anyHost = { ...scope, host: undefined };
  const unknown: string[] = [];
  let hasOwn = false;
  for (const vmId of live) {
    if (slicer.isDue(LOOK_UP)) await slicer.pause();
    const id = foldVm(vmId);
    if (list.ids.size === list.ids.add(id).size || host === undefined) continue;
    const found = vms.of(withAddress.has(id) ? anyHost : scope, vmId);
    for (const { attributes } of found.map(({ allocation }) => allocation)) {
      if (attributes.host === undefined || isOnHost(attributes, host)) hasOwn = true;
      else otherHosts.add(attributes.host);
    }
    if (found.length > 0) continue;
    unknown.push(vmId);
    if (!withAddress.has(id)) list.names.add(canonicalHost(vmId));
  }
  const isForeign = !hasOwn && otherHosts.size > 0;
  const foreignHosts = isForeign ? new Set(scope.host === undefined ? otherHosts : []) : undefined;
  return { list, unknown, hasKnown: hasOwn || isForeign, foreignHosts };
}
