import { PoolError } from '../../base/errors.ts';
import type { Owner } from '../pool/events/events.ts';
import type { AttributesSpec } from '../pool/decide/update.ts';
import { storedOwner } from '../pool/owner/normalize.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import type { Precondition } from '../engine/commit/precondition.ts';

/** A request to give an allocation to a VM. */
export interface AdoptionRequest {
  /**
   * The new VM. Undefined keeps the current VM. Null is valid only if the allocation has no VM, because an allocation never loses its VM.
   */
  readonly vm_id: string | null | undefined;
  /** The new NIC. Undefined keeps the current NIC. */
  readonly nic: string | undefined;
  /** The attributes to change in the same commit. */
  readonly attributes: AttributesSpec;
  /** Allows taking the allocation away from another VM. */
  readonly force: boolean;
  readonly precondition?: Precondition<LocatedAllocation>;
}

/** Returns the owner that an allocation has after the request, which may be its current owner. @throws PoolError `invalid_request` */
export function adopterOf({ network, allocation }: LocatedAllocation, { vm_id, nic }: AdoptionRequest): Owner {
  if (vm_id === null && allocation.vm_id !== '') {
    const text = `vm_id is invalid: this allocation belongs to ${allocation.vm_id}; release it instead of removing its VM`;
    throw new PoolError('invalid_request', text, { field: 'vm_id' });
  }
  if (vm_id === null && !nic) return allocation;
  const owner = { vm_id: vm_id ?? allocation.vm_id, nic: nic ?? allocation.nic };
  if (owner.vm_id !== '') return storedOwner(network, owner);
  throw new PoolError('invalid_request', 'vm_id is missing: nic requires it', { field: 'vm_id' });
}
