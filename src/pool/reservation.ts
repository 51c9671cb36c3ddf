import type { Owner } from './events.ts';
import { type Span, subtractSpans } from '../collections/span.ts';

/** Addresses that are reserved for one owner, or for nobody. */
export interface Reservation extends Span {
  readonly id: string;
  readonly reason: string;
  /** The responsible person or team, which events and the API call `owner`. It has no effect on allocation. */
  readonly responsible?: string | undefined;
  /** The hosts whose agents may still serve the address, if this is a hold. It is undefined for a user's reservation. */
  readonly held_for: readonly string[] | undefined;
  /** Undefined if the addresses are reserved for nobody. */
  readonly owner: Owner | undefined;
  /** Milliseconds since 1970, or undefined if the reservation never expires. */
  readonly expires_at: number | undefined;
  /** Milliseconds since 1970. */
  readonly created_at: number;
}

/** A reservation, or what is left of it between holds. */
export interface ReservedSpan extends Span {
  readonly reservation: Reservation;
}

/** What each reservation decides about, in the order of the addresses. A hold takes its address out of the reservation of a user. */
export function reservedSpansOf(reservations: Iterable<Reservation>): ReservedSpan[] {
  const all = [...reservations].sort(byFirst);
  const holds = all.filter(({ held_for }) => held_for !== undefined);
  const spans: ReservedSpan[] = [];
  for (const reservation of all) {
    const isWhole = holds.length === 0 || reservation.held_for !== undefined;
    for (const { first, last } of isWhole ? [reservation] : subtractSpans([reservation], holds))
      spans.push({ first, last, reservation });
  }
  return spans.sort(byFirst);
}

function byFirst(a: Span, b: Span): number {
  return a.first < b.first ? -1 : 1;
}
