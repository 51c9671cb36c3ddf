import type { Span } from '../collections/span.ts';
import { DEFAULT_VRF } from '../net/vrf.ts';
import { AllocationIds } from './allocation-id.ts';
import type { IpAdopted, ReservationAdded } from './events.ts';
import type { Network } from './network.ts';
import { isSameVm } from './normalize.ts';
import { DISPUTE_PREFIX } from './reservation-kind.ts';

// An earlier release could promise one address to two VMs. One of them has the allocation. The other gets a reservation with a
// special ID, which keeps the address from further VMs and survives snapshots, backups, exports, and migrations like any other.

/** An address that was promised to a VM, and that another one has. */
interface Dispute extends Span {
  /** The ID of the reservation. */
  readonly id: string;
  /** Completes a sentence that begins with the address. */
  readonly problem: string;
  readonly remedy: string;
  /** Ends the dispute in favor of the VM that has the allocation. */
  readonly command: string;
}

type Promised = Pick<IpAdopted, 'ip' | 'end_ip' | 'vm_id' | 'nic' | 'allocated_at' | 'expires_at'>;

/** The reservation for a VM whose address has gone to another one. */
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

/** A dispute lasts until its reservation is deleted, or the other VM releases the address. */
export function disputesIn(network: Network): Dispute[] {
  return [...network.reservations.values()].flatMap(({ id, kind, first, last, owner }) => {
    const holder = kind === 'dispute' ? network.within({ first, last }) : undefined;
    if (!owner || !holder || isSameVm(owner.vm_id, holder.vm_id)) return [];
    const [ip, promised, name] = [network.ipAt(holder.offset), owner.vm_id, holder.vm_id || 'an owner without a VM'];
    const problem = `is allocated to ${name}, but an earlier release also promised it to ${promised}`;
    const remedy =
      `If ${promised} does not use ${ip}, delete the reservation ${id}. ` +
      `Otherwise release ${ip} from ${name}, and allocate it to ${promised}`;
    return [{ id, first, last, problem, remedy, command: `ippool reservation delete ${id} -n ${network.id}` }];
  });
}
