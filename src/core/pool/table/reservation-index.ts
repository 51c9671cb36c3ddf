import { OverlappingSpans } from '../../../base/collections/overlapping-spans.ts';
import { SetMap } from '../../../base/collections/set-map.ts';
import type { Span } from '../../../base/collections/span.ts';
import { isFromGrowth } from '../reservation/growth.ts';
import { type Reservation, reservingHostOf } from '../reservation/reservation.ts';
import { foldVm } from '../../../base/uuid.ts';

/** Finds reservations without a scan, because a network may have thousands of holds. */
export class ReservationIndex {
  readonly #all = new OverlappingSpans<Reservation>();
  readonly #expiring = new Set<Reservation>();
  readonly #holds = new Set<Reservation>();
  readonly #holdsByToken = new SetMap<string, Reservation>();
  readonly #holdsByOffset = new SetMap<bigint, Reservation>();
  readonly #holdsByVm = new SetMap<string, Reservation>();
  readonly #holdsByHost = new SetMap<string, Reservation>();
  readonly #holdsByMac = new SetMap<string, Reservation>();
  readonly #addressesByHost = new SetMap<string, Reservation>();
  #fromGrowth: readonly Reservation[] = [];

  /** The reservations that ippool made when the network was enlarged; see {@link ../reservation/growth.ts}. */
  get fromGrowth(): readonly Reservation[] {
    return this.#fromGrowth;
  }

  /** The reservations that have an expiry. */
  get expiring(): Iterable<Reservation> {
    return this.#expiring;
  }

  overlapping(span: Span): Reservation[] {
    return this.#all.overlapping(span);
  }

  at(offset: bigint): Reservation[] {
    return this.overlapping({ first: offset, last: offset });
  }

  get holds(): Iterable<Reservation> {
    return this.#holds;
  }

  holdsChargedTo(token: string): readonly Reservation[] {
    return this.#holdsByToken.get(token);
  }

  holdAt(offset: bigint): Reservation | undefined {
    return this.#holdsByOffset.get(offset)[0];
  }

  holdsOfVm(vmId: string): readonly Reservation[] {
    return this.#holdsByVm.get(foldVm(vmId));
  }

  holdsFor(host: string): readonly Reservation[] {
    return this.#holdsByHost.get(host);
  }

  countHoldsFor(host: string): number {
    return this.#holdsByHost.count(host);
  }

  holdsWithMac(mac: string): readonly Reservation[] {
    return this.#holdsByMac.get(mac);
  }

  /** The reservations of a host's own addresses. */
  addressesOf(host: string): readonly Reservation[] {
    return this.#addressesByHost.get(host);
  }

  add(reservation: Reservation): void {
    this.#change('add', reservation);
    if (isFromGrowth(reservation)) this.#fromGrowth = [...this.#fromGrowth, reservation];
  }

  delete(reservation: Reservation): void {
    this.#change('delete', reservation);
    if (isFromGrowth(reservation)) this.#fromGrowth = this.#fromGrowth.filter(({ id }) => id !== reservation.id);
  }

  #change(method: 'add' | 'delete', reservation: Reservation): void {
    const { first, owner, held_for, held_macs = [], charged_to } = reservation;
    this.#all[method](reservation);
    if (reservation.expires_at !== undefined) this.#expiring[method](reservation);
    const host = reservingHostOf(reservation);
    if (host !== undefined) this.#addressesByHost[method](host, reservation);
    if (!held_for || !owner) return;
    this.#holds[method](reservation);
    if (charged_to !== undefined) this.#holdsByToken[method](charged_to, reservation);
    this.#holdsByOffset[method](first, reservation);
    this.#holdsByVm[method](foldVm(owner.vm_id), reservation);
    for (const name of held_for) this.#holdsByHost[method](name, reservation);
    for (const mac of held_macs) this.#holdsByMac[method](mac, reservation);
  }
}
