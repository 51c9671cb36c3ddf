import type { Owner } from './events.ts';
import type { Span } from '../collections/span.ts';

/** Addresses that are reserved for one owner, or for nobody. */
export interface Reservation extends Span {
  readonly id: string;
  readonly reason: string;
  /** The hosts whose agents may still serve the address, if this is a hold. It is undefined for a user's reservation. */
  readonly held_for: readonly string[] | undefined;
  /** Undefined if the addresses are reserved for nobody. */
  readonly owner: Owner | undefined;
  /** Milliseconds since 1970, or undefined if the reservation never expires. */
  readonly expires_at: number | undefined;
  /** Milliseconds since 1970. */
  readonly created_at: number;
}
