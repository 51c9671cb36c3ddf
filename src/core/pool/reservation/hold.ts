import type { ReservationAdded } from '../events/events.ts';
import { hostsNamedIn, REASONS, reservationKindOf } from './reservation-kind.ts';

/** The fields that make a reservation a hold. */
export function holdFields(hosts: readonly string[]): Required<Pick<ReservationAdded, 'reason' | 'held_for'>> {
  return { reason: REASONS.hold + hosts.join(' '), held_for: hosts };
}

/** The hosts for which an event holds an address, or undefined if it adds no hold. Imported and older holds lack `held_for`. */
export function heldForOf(event: ReservationAdded): readonly string[] | undefined {
  return reservationKindOf(event) === 'hold' ? (event.held_for ?? hostsNamedIn('hold', event.reason)) : undefined;
}
