import { type Allocation, identityOf, ownerOf, sameOwner } from '../allocation/allocation.ts';
import { PoolError } from '../../../base/errors.ts';
import { DETACHED } from '../allocation/attachment.ts';
import { UNDECLARED } from '../allocation/declaration.ts';
import { VM_EXISTS } from '../allocation/leak-mark.ts';
import type { Attributes, IpAdopted, Origin, Owner, PoolEvent } from '../events/events.ts';
import type { MetadataChange } from '../network/metadata.ts';
import type { Network } from '../network/network.ts';
import { UNCALLED } from '../owner/nic-identity.ts';
import { isSameVm } from '../owner/normalize.ts';
import { withFixedMac } from './fixed-macs.ts';
import { type VmHostReport, hostChange } from './host.ts';
import { findConflictingMac, refuseSameMac } from './mac.ts';
import { ipFieldsOf } from './release.ts';
import { type AttributesSpec, decideUpdate, merge } from './update.ts';

/** A request to transfer an existing allocation to a new owner. */
export interface AdoptionSpec {
  readonly owner: Owner;
  /** Attributes to change at the same time. */
  readonly attributes: AttributesSpec;
  /** Allows taking the allocation from another VM. */
  readonly force: boolean;
  /** The host on which the VM runs, if known. */
  readonly report?: VmHostReport | undefined;
}

/**
 * Transfers an allocation to a VM. The allocation keeps its ID, time, and lease. If the new owner already has it, only its attributes are
 * updated.
 *
 * @throws PoolError `address_taken` when another VM has it and `force` is false; `address_mismatch` when the VM has another
 *   allocation in this network; `address_reserved`, `mac_taken`
 */
export function decideAdopt(
  network: Network,
  allocation: Allocation,
  { owner, attributes, force, report }: AdoptionSpec,
  origin: Origin,
): PoolEvent[] {
  if (sameOwner(allocation, owner)) {
    const change = { ...attributes, ...VM_EXISTS, ...hostChange(allocation.attributes, report) };
    return decideUpdate(network, allocation, change, origin);
  }

  const ip = network.ipAt(allocation.offset);
  const { vm_id } = allocation;
  if (vm_id !== '' && vm_id !== owner.vm_id && !force) {
    throw new PoolError('address_taken', `${ip} belongs to ${vm_id}: add "force": true to move it to ${owner.vm_id}`, {
      field: 'vm_id',
      ip,
      vm_id,
    });
  }

  const other = network.byOwner(owner);
  if (other) {
    const has = network.ipAt(other.offset);
    const text = `${owner.vm_id} already has ${has} in network ${network.id}: release it first, or specify another nic`;
    throw new PoolError('address_mismatch', text, { field: 'vm_id', network: network.id, ip: has, vm_id: owner.vm_id });
  }

  // An operator's `force` overrides a reservation for another VM. A failover of a floating address must respect the reservation even with
  // `force`, because it happens automatically.
  if (!force || attributes.floating) refuseReserved(network, allocation, owner);

  // The declaration marks belong to the previous owner. Remove them, so that a declaration of the new owner does not release the address.
  const undeclared = merge(allocation.attributes, {
    meta: { marks: { ...UNDECLARED, ...UNCALLED }, ...leftBehind(allocation, owner, attributes) },
  });
  // When the allocation moves to another VM, clear its CNI attachments, start, epoch, and linked UUID, because they describe the previous VM.
  const detached = isSameVm(vm_id, owner.vm_id)
    ? {}
    : { running_since: null, epoch: null, linked_uuid: null, meta: { marks: DETACHED } };
  // A fixed address keeps its host, so that the host's token can start the new owner.
  const { host = allocation.attributes.floating || attributes.floating ? null : undefined } = attributes;
  const place = { host: report?.host ?? host, migrating_to: attributes.migrating_to ?? null };
  const change = { ...attributes, ...VM_EXISTS, ...place, lifetime: null };
  const after = merge(merge(undeclared, detached), change);

  // If the previous VM still uses the MAC, a floating address drops it, so that `unique_mac` does not block the failover.
  const losesMac =
    attributes.floating === true &&
    attributes.mac === undefined &&
    network.settings.unique_mac === true &&
    findConflictingMac(network, { ...after, vm_id: owner.vm_id }, allocation) !== undefined;
  return [adoptionOf(network, allocation, owner, losesMac ? merge(after, { mac: null }) : after, origin)];
}

/**
 * Returns the metadata to clear when an allocation is transferred. `primary` is cleared unless both the VM and the MAC stay the same. When
 * the allocation moves from one VM to another, its aliases and PTR name are also cleared, unless the host name stays the same or the
 * address is floating.
 */
function leftBehind({ vm_id, attributes }: Allocation, owner: Owner, change: AttributesSpec): MetadataChange {
  const { mac, hostname } = merge(attributes, change);
  if (isSameVm(vm_id, owner.vm_id)) return mac === attributes.mac ? {} : { primary: false };
  const keepsNames = vm_id === '' || attributes.floating === true || hostname === attributes.hostname;
  return { primary: false, ...(!keepsNames && { aliases: null, ptr: null }) };
}

function refuseReserved(network: Network, allocation: Allocation, { vm_id }: Owner): void {
  for (const { id, owner } of network.reservationIndex.overlapping({
    first: allocation.offset,
    last: allocation.last,
  })) {
    if (!owner || isSameVm(owner.vm_id, vm_id)) continue;
    const ip = network.ipAt(allocation.offset);
    const text = `ip ${ip} is reserved for ${owner.vm_id}: delete the reservation ${id} to let ${vm_id} have it`;
    throw new PoolError('address_reserved', text, { field: 'ip', ip, network: network.id });
  }
}

/**
 * Gives a NIC an allocation that has no owner, or that belongs to another NIC of its VM. The NIC must not have an allocation in this
 * network yet.
 *
 * @throws PoolError `mac_taken`
 */
export function decideAssign(
  network: Network,
  allocation: Allocation,
  owner: Owner,
  change: AttributesSpec,
  origin: Origin,
): PoolEvent[] {
  const uncalled = merge(allocation.attributes, { meta: { marks: UNCALLED } });
  return [adoptionOf(network, allocation, owner, merge(uncalled, change), origin)];
}

function adoptionOf(
  network: Network,
  allocation: Allocation,
  owner: Owner,
  attributes: Attributes,
  origin: Origin,
): IpAdopted {
  const event: IpAdopted = {
    type: 'ip_adopted',
    network: network.id,
    ...network.vrfField,
    ...ipFieldsOf(network, allocation),
    ...identityOf(allocation),
    ...owner,
    from: ownerOf(allocation),
    ...withFixedMac(network, allocation, attributes),
    allocated_at: allocation.allocated_at,
    ...origin,
  };
  refuseSameMac(network, event, allocation);
  return event;
}
