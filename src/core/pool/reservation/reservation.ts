import type { Owner } from '../events/events.ts';
import { clipSpans, type Span, subtractSpans } from '../../../base/collections/span.ts';
import { hostsNamedIn, type ReservationKind } from './reservation-kind.ts';

/** Addresses that are reserved for one owner, or withheld from all owners. */
export interface Reservation extends Span {
  readonly id: string;
  readonly kind: ReservationKind;
  /** A human-readable explanation. Decisions use `kind` instead. */
  readonly reason: string;
  /** The responsible person or team, which events and the API call `owner`. It has no effect on allocation. */
  readonly responsible?: string | undefined;
  /** The hosts whose agents may still serve the address, if this is a hold. It is undefined for a user's reservation. */
  readonly held_for: readonly string[] | undefined;
  /** The MACs to which those hosts may have served the address. */
  readonly held_macs?: readonly string[] | undefined;
  /** For a hold: the token whose quota the hold counts against. */
  readonly charged_to?: string | undefined;
  /** Who may get the addresses; see ./owners.ts. If undefined, no owner may get them. */
  readonly owner: Owner | undefined;
  /** Milliseconds since 1970, or undefined if the reservation never expires. */
  readonly expires_at: number | undefined;
  /** Milliseconds since 1970. */
  readonly created_at: number;
}

/**
 * The addresses at which one reservation applies: all of its addresses, or a part of them if holds or hosts' own addresses lie inside it.
 */
export interface ReservedSpan extends Span {
  readonly reservation: Reservation;
}

/** Whether a user has reserved the addresses for nobody in particular; see base/set-aside.ts. */
export function isForNobody({ kind, owner }: Pick<Reservation, 'kind' | 'owner'>): boolean {
  return kind === 'user' && owner === undefined;
}

/**
 * Whether an owner may return to its released addresses in a reservation for nobody. It must have had them while the reservation existed,
 * because a user who reserves free addresses wants them for something else.
 *
 * @param releasedAt milliseconds since 1970
 */
export function letsReturn(reservation: Reservation, releasedAt: number): boolean {
  return isForNobody(reservation) && reservation.created_at < releasedAt;
}

/** For the reservation of a hypervisor's own address, returns the host's name. This kind of reservation may overlap any other. */
export function reservingHostOf({ kind, reason }: Reservation): string | undefined {
  return kind === 'host' ? hostsNamedIn(kind, reason)[0] : undefined;
}

/**
 * Resolves overlapping reservations into the spans in which each applies, in address order. A hold takes precedence over a user's
 * reservation, and a host's own address takes precedence over both.
 */
export function reservedSpansOf(reservations: Iterable<Reservation>): ReservedSpan[] {
  const all = [...reservations].sort(byAddressAndAge);
  if (all.every(({ first }, at) => first > (all[at - 1]?.last ?? first - 1n))) {
    return all.map((reservation) => ({ first: reservation.first, last: reservation.last, reservation }));
  }
  // Several hosts may report the same address, so keep only one reservation for each address.
  const ofHosts = new Map(all.filter(({ kind }) => kind === 'host').map((each) => [each.first, each]));
  const holds = all.filter(({ kind, first }) => kind === 'hold' && !ofHosts.has(first));
  const singles = [...ofHosts.values(), ...holds].sort(byFirst);
  const spans = singles.map((reservation) => ({ first: reservation.first, last: reservation.last, reservation }));
  for (const reservation of all) {
    if (reservation.kind === 'hold' || reservation.kind === 'host') continue;
    const inside = [...clipSpans(singles, reservation.first, reservation.last)];
    for (const { first, last } of subtractSpans([reservation], inside)) spans.push({ first, last, reservation });
  }
  return spans.sort(byFirst);
}

function byAddressAndAge(a: Reservation, b: Reservation): number {
  return a.first === b.first ? a.created_at - b.created_at || (a.id < b.id ? -1 : 1) : byFirst(a, b);
}

function byFirst(a: Span, b: Span): number {
  return a.first < b.first ? -1 : 1;
}
