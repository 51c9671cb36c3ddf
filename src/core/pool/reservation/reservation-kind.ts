// The kind of a reservation is normally inferred from its `reason`. A stored or exported reservation has a `kind` field only if that
// inference would be wrong, as in the data of 1.2.0. Only this file infers a kind, and its texts must never change.
import { parseRange } from '../../../base/net/range.ts';
import { DAY_SECONDS } from '../../../base/time-units.ts';

/**
 * The `reason` text of each kind. For `hold` and `host`, host names are appended to it. For `preexisting`, a description is put before it.
 */
export const REASONS = {
  /** A hold keeps a released address from other VMs, because agents may still serve it to its previous owner. */
  hold: 'Held until these hosts have stopped serving it: ',
  /** A host's own address. It may overlap any other reservation. */
  host: 'In use by the host itself: ',
  /** The addresses that a resize has added. ippool removes the reservation when every host has the new netmask. */
  added_range: 'Added by a resize, and reserved until every host serves it',
  /**
   * The network or broadcast address from before a resize. A user must remove the reservation, because ippool cannot tell whether a guest
   * or a router still has the old netmask.
   */
  former_end: 'Former network or broadcast address, unreachable with the old netmask',
  /** A VM's address was replaced while no agent was watching its guest, so the guest may still be using the old address. */
  former_address: 'Former address, which the guest may still be using',
  /** The old gateway, after a NetBox client has added a new gateway and before it deletes the old one. */
  previous_gateway: 'Previous gateway (NetBox API)',
  /** Setup found the address in use. Setup on another host may later allocate it to the VM that uses it. */
  preexisting: 'before ippool served the network',
} as const;

/** The ID of a dispute begins with this text; see {@link ./disputes.ts}. */
export const DISPUTE_PREFIX = 'dispute-';

/** The ID of an import's reservation begins with this word and a hyphen. Otherwise, it is like a user's reservation for nobody. */
export const IMPORT_ID_KIND = 'import';

/** Whether an import has made the reservation with this ID, because a file showed the addresses as used, but not by whom. */
export function isFromImport(id: string): boolean {
  return id.startsWith(`${IMPORT_ID_KIND}-`);
}

export type ReservationKind = keyof typeof REASONS | 'dispute' | 'user';

interface StoredReservation {
  /** The ID of the reservation. */
  readonly reservation: string;
  readonly kind?: ReservationKind;
  readonly range: string;
  readonly reason: string;
  readonly held_for?: readonly string[];
  readonly vm_id?: string | null;
  readonly expires_at?: unknown;
}

export function reservationKindOf(stored: StoredReservation): ReservationKind {
  const { reservation, kind, range, reason, held_for, vm_id = null, expires_at = null } = stored;
  if (kind !== undefined) return kind;
  if (held_for !== undefined) return 'hold';
  if (vm_id === null) {
    if (reason.startsWith(REASONS.host) && isOneAddress(range)) return 'host';
    if (reason === REASONS.added_range) return 'added_range';
    if (reason === REASONS.former_end) return 'former_end';
    if (reason === REASONS.previous_gateway) return 'previous_gateway';
    return reason.endsWith(REASONS.preexisting) ? 'preexisting' : 'user';
  }
  if (reason.startsWith(REASONS.hold) && expires_at === null && isOneAddress(range)) return 'hold';
  if (reason === REASONS.former_address) return 'former_address';
  return reservation.startsWith(DISPUTE_PREFIX) ? 'dispute' : 'user';
}

/** Adds the `kind` field to a reservation if {@link reservationKindOf} would otherwise infer a different kind. */
export function withKind<Stored extends StoredReservation>(kind: ReservationKind, stored: Stored): Stored {
  return reservationKindOf(stored) === kind ? stored : { ...stored, kind };
}

/** Parses the host names from the reason of a `hold` or `host` reservation. Host names contain no spaces. */
export function hostsNamedIn(kind: 'hold' | 'host', reason: string): string[] {
  return reason.slice(REASONS[kind].length).split(' ');
}

/**
 * How long setup reserves an address that it found in use; the reservation of a static host never expires. The expiry in the old DHCP
 * server's lease file is unreliable, because that server may keep renewing the lease until the site has moved to ippool.
 */
const PREEXISTING_SECONDS = 7 * DAY_SECONDS;
const SETUP_EVIDENCE = /^(guest agent|neighbor|ipconfig|lease|static host) of ([\da-f:]+|an unknown client) /;

/** The request with which `ippool setup` reserves an address that it has found in use. */
export function setupRequestFor(ip: string, source: string, mac = 'an unknown client') {
  const reason = `${source} of ${mac} ${REASONS.preexisting}`;
  return { range: ip, reason, ...(source !== 'static host' && { ttl: PREEXISTING_SECONDS }) };
}

/**
 * Whether a request came from `ippool setup`. A request has no field for the kind, so the whole request is compared with the one that
 * setup would send. Only the length of `ttl` may differ, because libvirt's leases end on time.
 */
export function isFromSetup(request: Readonly<{ range?: string; reason?: string; ttl?: number }>): boolean {
  const { range = '', reason = '', ttl, ...others } = request;
  const [, source, mac] = SETUP_EVIDENCE.exec(reason) ?? [];
  if (source === undefined || !isOneAddress(range) || Object.keys(others).length > 0) return false;
  const expected = setupRequestFor(range, source, mac);
  return reason === expected.reason && (ttl === undefined) === (expected.ttl === undefined);
}

export function isOneAddress(text: string): boolean {
  const range = parseRange(text);
  return range !== undefined && range.first === range.last;
}
