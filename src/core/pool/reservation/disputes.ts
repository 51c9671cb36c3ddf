import type { Span } from '../../../base/collections/span.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import { AllocationIds } from '../allocation/allocation-id.ts';
import type { IpAdopted, ReservationAdded } from '../events/events.ts';
import type { Network } from '../network/network.ts';
import { isSameVm } from '../owner/normalize.ts';
import { DISPUTE_PREFIX } from './reservation-kind.ts';

// An earlier release could give one address to two VMs. One VM has the allocation. The other gets a reservation with a special ID, called
// a dispute, which keeps further VMs from getting the address. Like any reservation, it survives snapshots, backups, exports, and
// migrations.

/** An address that was promised to one VM, but is allocated to another. */
interface Dispute extends Span {
  /** The ID of the reservation. */
  readonly id: string;
  /** A description of the problem, worded to follow the address: "is allocated to …". */
  readonly problem: string;
  readonly remedy: string;
  /** The CLI command that ends the dispute in favor of the VM that has the allocation. */
  readonly command: string;
}

type Promised = Pick<IpAdopted, 'ip' | 'end_ip' | 'vm_id' | 'nic' | 'allocated_at' | 'expires_at'>;

/** Returns the fields of the reservation for a VM whose address was given to another VM. */
export function disputeFor({ ip, end_ip, vm_id, nic, allocated_at, expires_at }: Promised) {
  return {
    reservation: DISPUTE_PREFIX + new AllocationIds().ofDerived({ vrf: DEFAULT_VRF, ip, allocated_at }),
    range: end_ip === undefined ? ip : `${ip}-${end_ip}`,
    reason: `An earlier release promised this address to ${vm_id}, and then gave it to another VM`,
    vm_id,
    nic,
    ...(expires_at !== undefined && { expires_at }),
  } satisfies Partial<ReservationAdded>;
}

/**
 * Returns the open disputes of a network. A dispute lasts until its reservation expires or is deleted, or the VM that has the allocation
 * releases it.
 */
export function disputesIn(network: Network): Dispute[] {
  return [...network.reservations.values()].flatMap(({ id, kind, first, last, owner }) => {
    const holder = kind === 'dispute' ? network.within({ first, last }) : undefined;
    if (!owner || !holder || isSameVm(owner.vm_id, holder.vm_id)) return [];
    const ip = network.ipAt(holder.offset);
    const promised = owner.vm_id;
    const name = holder.vm_id || 'an owner without a VM';
    const problem = `is allocated to ${name}, but an earlier release also promised it to ${promised}`;
    const remedy =
      `If ${promised} does not use ${ip}, delete the reservation ${id}. ` +
      `Otherwise release ${ip} from ${name}, and allocate it to ${promised}`;
    return [{ id, first, last, problem, remedy, command: `ippool reservation delete ${id} -n ${network.id}` }];
  });
}
