import FlatQueue from 'flatqueue';
import type { Network } from './network.ts';

/** Finds the networks in which something, such as a lease or cool-down, is due to expire, without visiting the other networks. */
export class DueNetworks {
  readonly #nextOf: (network: Network) => number;
  /** The networks to examine again, because they have changed or become due. */
  readonly #unknown = new Set<Network>();
  /** Network IDs, ordered by due time. An entry is stale unless `#waiting` has the same time for that network. */
  readonly #queue = new FlatQueue<string>();
  readonly #waiting = new Map<string, { readonly network: Network; readonly until: number }>();

  /** @param nextOf returns a network's next due time in milliseconds since 1970, or Infinity if there is none */
  constructor(nextOf: (network: Network) => number) {
    this.#nextOf = nextOf;
  }

  /** Marks a network to be examined again. Call it for every change that may make the network due earlier. */
  add(network: Network): void {
    this.#unknown.add(network);
  }

  delete(network: Network): void {
    this.#unknown.delete(network);
    this.#waiting.delete(network.id);
  }

  /** Returns the networks that are due. @param now milliseconds since 1970 */
  at(now: number): Network[] {
    for (let until = this.#queue.peekValue(); until !== undefined && until <= now; until = this.#queue.peekValue()) {
      const waiting = this.#waiting.get(this.#queue.pop() as string);
      if (waiting?.until !== until) continue;
      this.#waiting.delete(waiting.network.id);
      this.#unknown.add(waiting.network);
    }
    for (const network of this.#unknown) {
      const until = this.#nextOf(network);
      if (until <= now) continue;
      this.#unknown.delete(network);
      if (until >= (this.#waiting.get(network.id)?.until ?? Infinity)) continue;
      this.#waiting.set(network.id, { network, until });
      this.#queue.push(network.id, until);
    }
    return [...this.#unknown];
  }
}

/** When the next cool-down or sticky period of a network ends. */
export function nextCoolingEnd({ released }: Network): number {
  return released?.nextEnd ?? Infinity;
}

/** When a network, or its next lease or reservation, expires. */
export function nextExpiry({ leases, reservationIndex, settings }: Network): number {
  let next = Math.min(leases.next ?? Infinity, settings.expires_at ?? Infinity);
  for (const { expires_at = Infinity } of reservationIndex.expiring) next = Math.min(next, expires_at);
  return next;
}
