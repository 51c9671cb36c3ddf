import { parseRange } from '../net/range.ts';
import type { ReservationAdded } from './events.ts';

/** The names of the hosts follow this text. They contain no spaces. */
export const HOLD_REASON = 'Held until these hosts have stopped serving it: ';

/**
 * Returns the fields that make a reservation a hold. The API shows the reason. Exports and earlier releases also recognize a hold by
 * it, so its wording must not change.
 */
export function holdFields(hosts: readonly string[]): Required<Pick<ReservationAdded, 'reason' | 'held_for'>> {
  return { reason: HOLD_REASON + hosts.join(' '), held_for: hosts };
}

/**
 * Returns the hosts for which an event holds an address, or undefined if it adds a user's reservation.
 *
 * This is the only place that parses a reason. It does so for the events of earlier releases and of imports, which lack `held_for`.
 * Both may also contain a user's reservation with such a reason, so the event must have the shape of a hold too.
 */
export function heldForOf({
  held_for,
  reason,
  range,
  vm_id,
  expires_at,
}: ReservationAdded): readonly string[] | undefined {
  if (held_for !== undefined) return held_for;
  if (!reason.startsWith(HOLD_REASON) || vm_id === undefined || expires_at !== undefined) return undefined;
  const parsed = parseRange(range);
  return parsed && parsed.first === parsed.last ? reason.slice(HOLD_REASON.length).split(' ') : undefined;
}
