import { sameOwner } from '../allocation/allocation.ts';
import type { Owner } from '../events/events.ts';
import type { Network } from '../network/network.ts';
import { isSameVm, spellingsOf } from '../owner/normalize.ts';
import type { Reservation, ReservedSpan } from './reservation.ts';

type Terms = Pick<Reservation, 'kind' | 'owner'>;

/** Whether a user has reserved addresses for a VM without naming a NIC. In ippool's own reservations, no name means the unnamed NIC. */
export function isForAnyNic({ kind, owner }: Terms): boolean {
  return kind === 'user' && owner?.nic === '' && owner.vm_id !== '';
}

/** Whether a reservation lets an owner have its addresses. */
export function isReservedFor(reservation: Terms, owner: Owner): boolean {
  if (!reservation.owner) return false;
  return isForAnyNic(reservation)
    ? isSameVm(reservation.owner.vm_id, owner.vm_id)
    : sameOwner(reservation.owner, owner);
}

/** Returns the addresses that are reserved or held for an owner, in order. */
export function spansReservedFor({ assignable, reservations }: Network, owner: Owner): readonly ReservedSpan[] {
  const own = assignable.reservedFor(owner);
  if (reservations.size === 0) return own;
  const ofVm = spellingsOf(owner.vm_id)
    .flatMap((vm_id) => assignable.reservedFor({ vm_id, nic: '' }))
    .filter(({ reservation }) => isForAnyNic(reservation));
  return ofVm.length === 0 ? own : [...new Set([...own, ...ofVm])].sort((a, b) => (a.first < b.first ? -1 : 1));
}
