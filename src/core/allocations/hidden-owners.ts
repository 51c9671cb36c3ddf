// A caller with a join secret sees that the addresses of other hosts' VMs are taken, but not by which VM. See Visibility.hidesOwner.
import { HIDDEN_VM } from '../pool/owner/hidden-vm.ts';
import { Allocation } from '../pool/allocation/allocation.ts';
import type { Reservation } from '../pool/reservation/reservation.ts';

/** The fields of a list filter that this file reads by name. The actual filter has more. */
interface Filter {
  readonly vmId?: string | undefined;
  readonly mac?: string | undefined;
}

const BY_ADDRESS: readonly string[] = ['network', 'vrf', 'after', 'ip', 'cidr', 'within', 'containing'];
const HIDDEN_OWNER = { vm_id: HIDDEN_VM, nic: '' } as const;

/**
 * Returns a matching allocation with its owner hidden, or undefined if it must not be listed. Most filters could reveal the owner too, so
 * only filters by address find the allocation. The exception is a caller that already knows both the VM's ID and its MAC, as `ippool setup`
 * does for a domain that a migration has left behind.
 */
export function listedWithoutOwner(allocation: Allocation, filter: Filter): Allocation | undefined {
  const { offset, last, allocated_at, attributes } = allocation;
  const { vmId, mac } = filter;
  const given = Object.entries(filter).flatMap(([name, value]) => (value === undefined ? [] : name));
  const others = given.filter((name) => !BY_ADDRESS.includes(name));
  const { floating, prefix_length, host } = attributes;
  const shape = { ...(floating && { floating }), ...(prefix_length !== undefined && { prefix_length }) };
  if (others.length === 0) return new Allocation(HIDDEN_OWNER, offset, last, allocated_at, shape);
  if (others.length > 2 || vmId === undefined || mac === undefined) return undefined;
  return new Allocation({ vm_id: vmId, nic: '' }, offset, last, allocated_at, {
    ...shape,
    mac,
    ...(host !== undefined && { host }),
  });
}

export function reservedWithoutOwner(reservation: Reservation): Reservation {
  return { ...reservation, owner: HIDDEN_OWNER, reason: '', responsible: undefined };
}
