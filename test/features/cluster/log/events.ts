import type {
  IpAdopted,
  IpAllocated,
  IpReleased,
  NetworkAdded,
  ReservationAdded,
} from '../../../../src/core/pool/events/events.ts';

const ORIGIN = { at: 1, actor: 'test', request_id: 'r' };

export function allocated(vm_id: string, ip: string, more: Partial<IpAllocated> = {}): IpAllocated {
  return { type: 'ip_allocated', network: 'default', ip, vm_id, nic: '', ...ORIGIN, ...more };
}

export function released(vm_id: string, ip: string, more: Partial<IpReleased> = {}): IpReleased {
  return { type: 'ip_released', network: 'default', ip, vm_id, nic: '', ...ORIGIN, ...more };
}

/** An allocation of vm1 goes to another VM. */
export function adopted(vm_id: string, ip: string): IpAdopted {
  const from = { vm_id: 'vm1', nic: '' };
  return { type: 'ip_adopted', network: 'default', ip, vm_id, nic: '', from, allocated_at: 1, ...ORIGIN };
}

export function added(network: string, cidr: string): NetworkAdded {
  return { type: 'network_added', network, cidr, excluded: [], strategy: 'lowest', ...ORIGIN };
}

export function reserved(range: string, reservation = 'r1'): ReservationAdded {
  return { type: 'reservation_added', network: 'default', reservation, range, reason: 'test', ...ORIGIN };
}
