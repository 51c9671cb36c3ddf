import type { MissingVm } from '../../../api/schemas/hosts.ts';
import { describeDisputedHold } from '../../../api/wording/hold-words.ts';
import { isReturned } from '../../../core/pool/allocation/epoch.ts';
import { isOfGuest } from '../../../core/pool/owner/link.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { isSameVm } from '../../../core/pool/owner/normalize.ts';
import type { StoredKeptHold } from '../host-state/events.ts';
import type { HostTable } from '../host-state/table.ts';
import { hostDisputesIn } from '../holds/disputed-addresses.ts';
import { type HeldAddress, heldFor, heldOfVm } from '../holds/held-addresses.ts';

/** The last start of a VM, as found in the history when none of the VM's current addresses records it; see last-start.ts. */
export interface LastStart {
  readonly epoch: number;
  /** The hosts that have had the VM at or after that start. */
  readonly hosts: readonly string[];
  /** The holds that the VM had when the history was read. */
  readonly holdIds: readonly string[];
}

/**
 * Returns why a host keeps a hold, according to its last report. Undefined if that report does not list the hold. A hold that has changed
 * since the report is not listed, because each change gives it a new ID.
 */
export function keptBy(hosts: HostTable, host: string, held: HeldAddress): StoredKeptHold['by'] | undefined {
  return reportOn(hosts, host, held)?.by;
}

function reportOn(hosts: HostTable, host: string, { id }: HeldAddress): StoredKeptHold | undefined {
  return hosts.all.get(host)?.report.kept?.find((each) => each.id === id);
}

function missingOn(hosts: HostTable, host: string, { owner }: HeldAddress): MissingVm | undefined {
  return hosts.all.get(host)?.report.missing?.find(({ vm_id }) => isSameVm(vm_id, owner.vm_id));
}

/**
 * Names the guests, snapshots, and missing domains of a host whose holds keep another host from registering an address after a restore.
 * Neither agent knows both sides. If both VMs are on one host, its agent gives this advice itself, except for unchecked holds and
 * missing domains.
 */
export function disputedHoldProblems(hosts: HostTable, host: string, networks: readonly Network[]): string[] {
  if (!hosts.hasDisputes) return [];
  const holds = networks.flatMap((network) => heldFor(host, network));
  return holds.flatMap((held) => {
    const cause = describeLastingHold(hosts, host, held);
    if (cause === undefined) return [];
    const { network, offset, owner } = held;
    const isExplainedBy = (claimant: string) =>
      claimant === host && keptBy(hosts, host, held) !== 'unchecked' && !missingOn(hosts, host, held);
    const dispute = hostDisputesIn(hosts, network, { addresses: [network.origin + offset] }).find(
      (each) => each.offset === offset && !isExplainedBy(each.host) && !isSameVm(each.vm_id, owner.vm_id),
    );
    if (!dispute) return [];
    return `Host ${dispute.host} cannot register ${dispute.ip} after the restore, because ${cause}`;
  });
}

/** Says what keeps a hold on a host, and how to end it. Undefined if the hold may end by itself in a moment. */
function describeLastingHold(hosts: HostTable, host: string, held: HeldAddress): string | undefined {
  const { vm_id } = held.owner;
  const kept = reportOn(hosts, host, held);
  if (!kept || kept.by === 'migration') return undefined;

  // While a domain is missing, its hold is never checked, and nobody can restart it or delete its snapshots.
  const missing = missingOn(hosts, host, held);
  if (missing) return `it is held for VM ${vm_id}, which is missing on ${host}. ${missing.remedy}`;
  if (kept.by !== 'unchecked') return describeDisputedHold(vm_id, kept.name);

  // A Proxmox node also keeps the hold of a guest without the hookscript until the guest's new node has registered it. That node may be
  // dead, lack an agent, or be refused because of the dispute.
  const guests = hosts.inventories.get(host)?.guests.filter((each) => isSameVm(each.vm_id, vm_id));
  if (!guests || (guests.length > 0 && guests.every((each) => each.host === host))) return undefined;
  return `it is held for VM ${vm_id}, whose guest may use it on another node. Stop that guest and move it to ${host}, or destroy it`;
}

/** Whether a host has not yet reported why it keeps one of a VM's holds. */
export function hasUnansweredHold(hosts: HostTable, host: string, vmId: string, networks: readonly Network[]): boolean {
  return networks
    .flatMap((network) => heldOfVm(vmId, network))
    .some((held) => held.hosts.includes(host) && (keptBy(hosts, host, held) ?? 'unchecked') === 'unchecked');
}

/**
 * Returns the hosts of a hold on which its guest may be running: all except those that keep the hold only for a save file, a snapshot,
 * or a missing domain.
 */
export function possiblyRunningOn(hosts: HostTable, held: HeldAddress): string[] {
  return held.hosts.filter((host) => {
    const by = keptBy(hosts, host, held);
    if (by !== 'unchecked') return by !== 'saved' && by !== 'snapshot';
    return !missingOn(hosts, host, held);
  });
}

/**
 * Returns the hosts on which a VM may still be running although the pool has released its address there. The hold of an address that a user
 * has given back to the VM still counts, until an agent starts the VM with that address.
 */
export function formerHostsOf(
  hosts: HostTable,
  vmId: string,
  networks: readonly Network[],
  lastStart?: LastStart,
): string[] {
  const held = networks
    .flatMap((network) => heldOfVm(vmId, network))
    .filter(({ network, offset }) => {
      const allocation = network.byOffset(offset);
      return !allocation || !isOfGuest(allocation, vmId) || isReturned(allocation.attributes);
    });
  // Ignore a host if the history shows that the VM has since started elsewhere, unless that host has reported why it keeps the hold.
  const hasLeft = (host: string, each: HeldAddress) =>
    lastStart?.holdIds.includes(each.id) &&
    !lastStart.hosts.includes(host) &&
    (keptBy(hosts, host, each) ?? 'unchecked') === 'unchecked';
  return [...new Set(held.flatMap((each) => possiblyRunningOn(hosts, each).filter((host) => !hasLeft(host, each))))];
}
