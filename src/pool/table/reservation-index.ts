import { SetMap } from '../../collections/set-map.ts';
import { isFromGrowth } from '../growth.ts';
import { hostOf, type Reservation } from '../reservation.ts';
import { foldVm } from '../uuid.ts';

/** Finds the holds of a network, and the reserved addresses of its hosts. With many hosts, a scan would slow down every start. */
export class ReservationIndex {
  readonly #holdsByOffset = new SetMap<bigint, Reservation>();
  readonly #holdsByVm = new SetMap<string, Reservation>();
  readonly #holdsByHost = new SetMap<string, Reservation>();
  readonly #holdsByMac = new SetMap<string, Reservation>();
  readonly #addressesByHost = new SetMap<string, Reservation>();
  #fromGrowth: readonly Reservation[] = [];

  /** See {@link ../growth.ts}. */
  get fromGrowth(): readonly Reservation[] {
    return this.#fromGrowth;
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
    const { first, owner, held_for, held_macs = [] } = reservation;
    const host = hostOf(reservation);
    if (host !== undefined) this.#addressesByHost[method](host, reservation);
    if (!held_for || !owner) return;
    this.#holdsByOffset[method](first, reservation);
    this.#holdsByVm[method](foldVm(owner.vm_id), reservation);
    for (const name of held_for) this.#holdsByHost[method](name, reservation);
    for (const mac of held_macs) this.#holdsByMac[method](mac, reservation);
  }
}
