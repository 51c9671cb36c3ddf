import type { Network } from './network.ts';

/** The networks that may have something with an expiry, so that nobody has to look for it in all of them each second. */
export class TimedNetworks {
  readonly #networks = new Set<Network>();

  /** Call it when a network gets a lease, or a reservation with an expiry. */
  add(network: Network): void {
    this.#networks.add(network);
  }

  delete(network: Network): void {
    this.#networks.delete(network);
  }

  /** Those with a lease or a reservation that expires, and perhaps others. */
  list(): Network[] {
    for (const network of this.#networks)
      if (network.leases.count === 0 && network.reservations.size === 0) this.#networks.delete(network);
    return [...this.#networks];
  }
}
