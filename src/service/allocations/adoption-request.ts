import { PoolError } from '../../errors.ts';
import type { Owner } from '../../pool/events.ts';
import type { AttributesSpec } from '../../pool/decide/update.ts';
import { storedOwner } from '../../pool/normalize.ts';
import type { LocatedAllocation } from '../../pool/located-allocation.ts';
import type { Precondition } from '../core/precondition.ts';

/** A request to give an allocation to a VM. */
export interface AdoptionRequest {
  /** Undefined: the VM that has it; only the NIC changes. Null: nobody, as it is; an allocation never loses its VM. */
  readonly vm_id: string | null | undefined;
  /** Undefined: as it is. */
  readonly nic: string | undefined;
  /** Changed with it. */
  readonly attributes: AttributesSpec;
  /** Takes it away from another VM. */
  readonly force: boolean;
  readonly precondition?: Precondition<LocatedAllocation>;
}

/** Who gets an allocation; the owner that it has if nobody does. @throws PoolError `invalid_request` */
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
