import { type Allocation, identityOf, ownerOf, sameOwner } from '../allocation.ts';
import { PoolError } from '../../errors.ts';
import { unmarkDeclared } from '../declaration.ts';
import type { Attributes, IpAdopted, Origin, Owner, PoolEvent } from '../events.ts';
import type { Network } from '../network.ts';
import { type HostReport, hostChange } from './host.ts';
import { refuseSameMac } from './mac.ts';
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
 *   allocation in this network; `mac_taken`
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
  // The declaration that listed it was for its previous owner, so one for the new owner must not release it.
  const undeclared = merge(allocation.attributes, { meta: unmarkDeclared(allocation.attributes) });
  // The new owner exists, even if the previous one was missing from a list of live VMs.
  const change = { ...attributes, missing_since: null, host: report?.host ?? null, migrating_to: null };
  return [adoptionOf(network, allocation, owner, merge(undeclared, change), origin)];
}

/** Gives an allocation to another NIC of its VM, which must have none in this network. @throws PoolError `mac_taken` */
export function decideRename(
  network: Network,
  allocation: Allocation,
  nic: string,
  change: AttributesSpec,
  origin: Origin,
): PoolEvent[] {
  const owner = { vm_id: allocation.vm_id, nic };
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
    ...attributes,
    allocated_at: allocation.allocated_at,
    ...origin,
  };
  refuseSameMac(network, event);
  return event;
}
