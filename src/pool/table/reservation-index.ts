import { SetMap } from '../../collections/set-map.ts';
import { hostOf, type Reservation } from '../reservation.ts';
import { foldVm } from '../uuid.ts';

/** Finds the holds of a network, and the reserved addresses of its hosts. With many hosts, a scan would slow down every start. */
export class ReservationIndex {
  readonly #holdsByOffset = new SetMap<bigint, Reservation>();
  readonly #holdsByVm = new SetMap<string, Reservation>();
  readonly #holdsByHost = new SetMap<string, Reservation>();
  readonly #addressesByHost = new SetMap<string, Reservation>();

  holdAt(offset: bigint): Reservation | undefined {
    return this.#holdsByOffset.get(offset)[0];
  }

  holdsOfVm(vmId: string): readonly Reservation[] {
    return this.#holdsByVm.get(foldVm(vmId));
  }

  holdsFor(host: string): readonly Reservation[] {
    return this.#holdsByHost.get(host);
  }

  /** The reservations of a host's own addresses. */
  addressesOf(host: string): readonly Reservation[] {
    return this.#addressesByHost.get(host);
  }

  add(reservation: Reservation): void {
    this.#change('add', reservation);
  }

  delete(reservation: Reservation): void {
    this.#change('delete', reservation);
  }

  #change(method: 'add' | 'delete', reservation: Reservation): void {
    const { first, owner, held_for } = reservation;
    const host = hostOf(reservation);
    if (host !== undefined) this.#addressesByHost[method](host, reservation);
    if (!held_for || !owner) return;
    this.#holdsByOffset[method](first, reservation);
    this.#holdsByVm[method](foldVm(owner.vm_id), reservation);
    for (const name of held_for) this.#holdsByHost[method](name, reservation);
  }
}
