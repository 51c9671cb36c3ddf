import { PoolError } from '../../../base/errors.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import type { Origin, PoolEvent } from '../../../core/pool/events/events.ts';
import { isOfGuest } from '../../../core/pool/owner/link.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { isSameVm, storedOwner } from '../../../core/pool/owner/normalize.ts';
import type { Dispute } from '../holds/disputed-addresses.ts';
import { decideHold, heldAt } from '../holds/held-addresses.ts';
import { placedOn } from '../../../core/pool/decide/host.ts';
import type { LocalVms } from './local-vm.ts';

// Recreates the holds that a restored backup lacks because they were made after it. The agents tell the service which addresses their
// guests may still use.

export interface RequestedAddress {
  readonly vrf?: string | undefined;
  readonly ip: string;
  /** The MAC to which the host has served it. */
  readonly mac?: string | undefined;
}

interface Place {
  readonly network: Network;
  readonly offset: bigint;
  readonly mac?: string | undefined;
}

/** Resolves the addresses in the host's current and former networks, without duplicates. @throws PoolError `network_not_found` */
function resolvePlaces({ name, guarded }: LocalVms, requested: readonly RequestedAddress[]): Place[] {
  const places = requested.map(({ vrf = DEFAULT_VRF, ip, mac }, index): [string, Place] => {
    for (const network of guarded) {
      const offset = network.vrf === vrf ? network.offsetOf(ip) : undefined;
      if (offset !== undefined) return [`${network.id} ${offset}`, { network, offset, mac }];
    }
    const text = `${ip} is not in a network that ${name} serves in the VRF ${vrf}: add the network again if the backup lacks it`;
    throw new PoolError('network_not_found', text, { field: `hold[${index}].ip`, ip });
  });
  return [...new Map(places).values()];
}

/**
 * Holds addresses for a VM on a host that is still registering its VMs after a restore.
 *
 * @throws PoolError `stale_request` if the host is not awaited; `network_not_found`, `address_taken`, `address_reserved`
 */
export function decideLostHolds(
  local: LocalVms,
  vmId: string,
  addresses: readonly RequestedAddress[],
  origin: Origin,
): PoolEvent[] {
  if (addresses.length > 0 && !local.mustRegister(vmId)) {
    const text = `Nothing was changed: a host can add holds only until it has registered its VMs after a restore, and ${local.name} is not awaited`;
    throw new PoolError('stale_request', text, { field: 'hold', host: local.name });
  }
  return resolvePlaces(local, addresses).flatMap((place) => {
    const conflict = holdConflictAt(place, vmId);
    if (conflict) throw conflict;
    return decideLostHold(place, vmId, local.name, origin);
  });
}

/**
 * Holds the addresses that a host has stopped disputing but has not registered. Its agent may have dropped the dispute only because it lost
 * its cache, so it must confirm that no guest has these addresses. An address that belongs to another VM is skipped, because it cannot be
 * held.
 *
 * @param ended the disputes of one host in one network
 */
export function decideHoldsAfterDisputes(ended: readonly Dispute[], origin: Origin): PoolEvent[] {
  const unprotected = ended.filter((dispute) => !isRegistered(dispute) && !holdConflictAt(dispute, dispute.vm_id));
  const byOffset = new Map(unprotected.map((dispute) => [dispute.offset, dispute]));
  return [...byOffset.values()].flatMap((dispute) => decideLostHold(dispute, dispute.vm_id, dispute.host, origin));
}

function isRegistered({ network, offset, host }: Dispute): boolean {
  const allocation = network.byOffset(offset);
  const holders = heldAt(network, offset)?.hosts ?? [];
  return holders.includes(host) || (allocation !== undefined && placedOn(allocation.attributes).includes(host));
}

/**
 * Returns the error that prevents holding an address for a VM, or undefined if there is none. An allocated range always conflicts, because
 * a hold cannot cover part of a range.
 */
export function holdConflictAt({ network, offset }: Place, vm_id: string): PoolError | undefined {
  const ip = network.ipAt(offset);
  const details = { field: 'hold', ip, network: network.id };
  const allocation = network.within({ first: offset, last: offset });
  if (allocation && (allocation.size > 1n || !isOfGuest(allocation, vm_id))) {
    const text = `${ip} cannot be held for ${vm_id}, because it is allocated to another owner: release that allocation if it is outdated, or else stop one of the two guests`;
    return new PoolError('address_taken', text, details);
  }
  const held = heldAt(network, offset);
  if (held && !isSameVm(held.owner.vm_id, vm_id)) {
    const text = `${ip} cannot be held for ${vm_id}, because it is held for another VM: stop one of the two guests`;
    return new PoolError('address_reserved', text, details);
  }
  return undefined;
}

function decideLostHold({ network, offset, mac }: Place, vm_id: string, host: string, origin: Origin): PoolEvent[] {
  const allocation = network.byOffset(offset);
  const held = heldAt(network, offset);
  const { hosts = [], macs = [] } = held ?? {};
  if (hosts.includes(host) && (mac === undefined || macs.includes(mac))) return [];
  const owner = held?.owner ?? storedOwner(network, { vm_id, nic: allocation?.nic ?? '' });
  return decideHold(
    { ...held, network, offset, owner, macs: macs.concat(mac ?? []) },
    [...new Set([...hosts, host])],
    origin,
  );
}
