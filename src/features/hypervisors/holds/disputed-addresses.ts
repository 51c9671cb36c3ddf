/*
 * After a restore, an agent may serve addresses that the pool does not accept, because the backup contradicts them. The agent reports them
 * as disputed, and keeps trying to register them. Meanwhile no other VM gets them, and the rest of the network works as usual. A dispute is
 * stored in the host's report rather than as a hold, because the restored data may already hold the address for another VM.
 */
import type { Span } from '../../../base/collections/span.ts';
import { PoolError } from '../../../base/errors.ts';
import { parseAddress } from '../../../base/net/address.ts';
import { allocationAt, allocationOf } from '../../../core/pool/events/event-records.ts';
import type { IpAdopted, IpAllocated } from '../../../core/pool/events/events.ts';
import { isOfGuest } from '../../../core/pool/owner/link.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { isSameVm, spellingsOf } from '../../../core/pool/owner/normalize.ts';
import {
  explainObstacle,
  isApplicantsVm,
  type Obstacle,
  obstacleError,
  type ObstacleSource,
} from '../../../core/pool/network/obstacles.ts';
import type { DisputeSubjects } from '../host-state/disputes.ts';
import type { StoredDisputedAddress } from '../host-state/events.ts';
import type { HostTable } from '../host-state/table.ts';
import type { HostAddresses } from './host-addresses.ts';

export interface Dispute extends StoredDisputedAddress {
  /** The host that has reported it. */
  readonly host: string;
  readonly network: Network;
  readonly offset: bigint;
}

/** @param subjects if given, disputes that are about none of them may be left out */
export function hostDisputesIn(hosts: HostTable, network: Network, subjects?: DisputeSubjects): Dispute[] {
  return hosts.namesDisputing(network.id, subjects).flatMap((host) =>
    (hosts.all.get(host)?.report.disputed ?? []).flatMap((address) => {
      const offset = address.vrf === network.vrf ? network.offsetOf(address.ip) : undefined;
      return offset === undefined ? [] : [{ ...address, host, network, offset }];
    }),
  );
}

/**
 * Finds a dispute that involves a VM: either a host claims the address for the VM, or the pool gives the VM the disputed address or
 * MAC.
 *
 * @param macs the MACs of the VM's domain, through which the domain may be linked to a VM that is involved
 * @param claimant a host whose own disputes for this VM do not count
 */
export function findDisputeOf(
  hosts: HostTable,
  networks: readonly Network[],
  vmId: string,
  macs: readonly string[] = [],
  claimant?: string,
): Dispute | undefined {
  if (!hosts.hasDisputes) return undefined;
  const takesPart = ({ vm_id, mac, network, offset }: Dispute) =>
    isSameVm(vm_id, vmId) ||
    [network.byOffset(offset), ...(mac === undefined ? [] : network.byMac(mac))].some(
      (allocation) => allocation && (isOfGuest(allocation, vmId) || macs.includes(allocation.attributes.mac ?? '')),
    );
  const isOwn = ({ host, vm_id }: Dispute) => host === claimant && isSameVm(vm_id, vmId);
  return networks
    .flatMap((network) => hostDisputesIn(hosts, network, subjectsOf(network, vmId, macs)))
    .find((each) => takesPart(each) && !isOwn(each));
}

/**
 * Returns everything through which a dispute can involve a VM. That cannot be listed if the VM has a range of addresses, or if the network
 * may store its UUID in mixed case.
 */
function subjectsOf(network: Network, vmId: string, macs: readonly string[]): DisputeSubjects | undefined {
  const allocations = [
    ...spellingsOf(vmId).flatMap((spelling) => network.ofVm(spelling)),
    ...network.linkedTo(vmId),
    ...macs.flatMap((mac) => network.byMac(mac)),
  ];
  if (network.hasOddSpelling || allocations.some(({ size }) => size > 1n)) return undefined;
  return {
    vmId,
    macs: allocations.flatMap(({ attributes }) => attributes.mac ?? []),
    addresses: allocations.map(({ offset }) => network.origin + offset),
  };
}

/**
 * Returns the error that refuses to start a VM that is involved in a dispute. The code `agents_pending` lets an agent still start the VM
 * from its cache, if the cached addresses are undisputed.
 */
export function disputedStartError(dispute: Dispute): PoolError {
  const { ip, network } = dispute;
  return new PoolError('agents_pending', explainObstacle(network, obstacleOf(dispute)), { ip, network: network.id });
}

/** @throws PoolError `address_reserved` if an event gives a disputed address to a VM other than the one that its host has named */
export function refuseDisputed(hosts: HostTable, network: Network, event: IpAllocated | IpAdopted): void {
  if (!hosts.hasDisputes) return;
  const place = event.type === 'ip_allocated' ? allocationOf(network, event) : allocationAt(network, event);
  if (!place) return;
  const subjects = place.size === 1n ? { addresses: [network.origin + place.offset] } : undefined;
  const disputes = within(hostDisputesIn(hosts, network, subjects), { first: place.offset, last: place.last });
  const dispute = disputes.find(({ vm_id }) => !isSameVm(vm_id, event.linked_uuid ?? event.vm_id));
  if (dispute) throw obstacleError('address_reserved', network, obstacleOf(dispute));
}

export function disputeObstacles(hosts: HostTable): ObstacleSource {
  const disputesOf = cachedDisputes(hosts);
  const find = (network: Network, span: Span) => {
    const subjects = span.first === span.last ? { addresses: [network.origin + span.first] } : undefined;
    if (hosts.namesDisputing(network.id, subjects).length === 0) return [];
    return within(disputesOf(network), span).map(obstacleOf);
  };

  return {
    kinds: ['dispute'],
    get version() {
      return hosts.revision;
    },
    in: (network) => (hosts.hasDisputes ? { within: (span) => find(network, span) } : undefined),
  };
}

/** A dispute is about one NIC. If both MACs are known, they decide, because a linked VM has another ID than its guest. */
function obstacleOf({ offset, host, vm_id, mac }: Dispute): Obstacle {
  return {
    kind: 'dispute',
    offset,
    host,
    isOf: (applicant) => (mac && applicant.mac ? mac === applicant.mac : isApplicantsVm(applicant, vm_id)),
  };
}

/** Removes the disputed addresses from a host's own addresses, because reserving them would keep a VM from registering them. */
export function withoutDisputed(hosts: HostTable, network: Network, host: HostAddresses): HostAddresses {
  const addresses = (host.addresses ?? []).flatMap((ip) => parseAddress(ip)?.value ?? []);
  const disputed = hostDisputesIn(hosts, network, { addresses }).map(({ ip }) => ip);
  return { name: host.name, addresses: host.addresses?.filter((ip) => !disputed.includes(ip)) };
}

/**
 * Returns a lookup that caches the disputes of the last network, because the allocator calls it for every candidate address. The cache is
 * dropped when a host reports or the network is resized.
 */
function cachedDisputes(hosts: HostTable): (network: Network) => readonly Dispute[] {
  let last: { network: Network; cidr: string; revision: number; disputes: Dispute[] } | undefined;
  return (network) => {
    if (last?.network !== network || last.cidr !== network.cidrText || last.revision !== hosts.revision) {
      last = { network, cidr: network.cidrText, revision: hosts.revision, disputes: hostDisputesIn(hosts, network) };
    }
    return last.disputes;
  };
}

function within(disputes: readonly Dispute[], { first, last }: Span): Dispute[] {
  return disputes.filter(({ offset }) => first <= offset && offset <= last);
}
