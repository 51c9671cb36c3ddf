import type { IpAdopted, IpAllocated, IpReleased } from './events.ts';

/** Splits an adoption into two equivalent events: a release by the previous owner, and an allocation to the new owner. */
export function sidesOf({ from, key: _, ...event }: IpAdopted): { ended: IpReleased; began: IpAllocated } {
  return {
    ended: { ...event, ...from, type: 'ip_released', reason: 'adopted' },
    began: { ...event, type: 'ip_allocated', requested: true },
  };
}
