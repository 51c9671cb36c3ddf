import { type Allocation, identityOf, ownerOf, sameOwner } from '../allocation.ts';
import { PoolError } from '../../errors.ts';
import { DETACHED } from '../attachment.ts';
import { UNDECLARED } from '../declaration.ts';
import type { Attributes, IpAdopted, Origin, Owner, PoolEvent } from '../events.ts';
import type { MetadataChange } from '../metadata.ts';
import type { Network } from '../network.ts';
import { isSameVm } from '../normalize.ts';
import { withFixedMac } from './fixed-macs.ts';
import { type HostReport, hostChange } from './host.ts';
import { findConflictingMac, refuseSameMac } from './mac.ts';
import { placeOf } from './release.ts';
import { type AttributesSpec, decideUpdate, merge } from './update.ts';

/** Who gets an allocation that exists. */
export interface AdoptionSpec {
  readonly owner: Owner;
  /** Changed with it. */
  readonly attributes: AttributesSpec;
  /** Takes it away from another VM. */
  readonly force: boolean;
  /** Where the VM runs; undefined: unknown. */
  readonly report?: HostReport | undefined;
}

/**
 * Gives an allocation to a VM. It keeps its id, its time, and its lease. An allocation that the VM has already is updated.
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
    const change = { ...attributes, ...hostChange(allocation.attributes, report) };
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
  // An operator may force a handover, but a failover is automatic.
  if (!force || attributes.floating) refuseReserved(network, allocation, owner);
  // The declaration that listed it was for its previous owner, so one for the new owner must not release it.
  const undeclared = merge(allocation.attributes, {
    meta: { marks: UNDECLARED, ...leftBehind(allocation, owner, attributes) },
  });
  // Its attachments, its epoch, and its link describe the previous VM.
  const detached = isSameVm(vm_id, owner.vm_id) ? {} : { epoch: null, linked_uuid: null, meta: { marks: DETACHED } };
  // The new owner exists, even if the previous one was missing from a list of live VMs.
  const change = { ...attributes, missing_since: null, host: report?.host ?? null, migrating_to: null, lifetime: null };
  const after = merge(merge(undeclared, detached), change);
  // A floating address without a MAC of its own leaves that of the NIC with the previous VM, and the failover succeeds.
  const losesMac =
    attributes.floating === true &&
    attributes.mac === undefined &&
    network.settings.unique_mac === true &&
    findConflictingMac(network, { ...after, vm_id: owner.vm_id }, allocation) !== undefined;
  return [adoptionOf(network, allocation, owner, losesMac ? merge(after, { mac: null }) : after, origin)];
}

/** The default route stays with its device. Aliases and the PTR name go to another VM only with the host name, or with a floating address. */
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
 * Gives a NIC an allocation that has no owner, or that belongs to another NIC of its VM. The NIC must have none in this network.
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
  return [adoptionOf(network, allocation, owner, merge(allocation.attributes, change), origin)];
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
    ...placeOf(network, allocation),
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
