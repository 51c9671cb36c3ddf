import FlatQueue from 'flatqueue';
import type { Network } from './network.ts';

/** The networks with released addresses, by the time at which the next cool-down or sticky period of each ends. */
export class CoolingNetworks {
  /** IDs. An entry is stale unless `#due` has the same time. */
  readonly #queue = new FlatQueue<string>();
  readonly #due = new Map<string, { readonly network: Network; readonly at: number }>();

  /** Call it after the released addresses of a network have changed. */
  add(network: Network): void {
    const at = network.released?.nextEnd ?? Infinity;
    if (at === Infinity || at >= (this.#due.get(network.id)?.at ?? Infinity)) return;
    this.#due.set(network.id, { network, at });
    this.#queue.push(network.id, at);
  }

  delete(network: Network): void {
    this.#due.delete(network.id);
  }

  /** Advances only the networks in which something ends. @param now milliseconds since 1970 */
  advance(now: number): void {
    for (let at = this.#queue.peekValue(); at !== undefined && at <= now; at = this.#queue.peekValue()) {
      const due = this.#due.get(this.#queue.pop() as string);
      if (due?.at !== at) continue;
      this.delete(due.network);
      due.network.advance(now);
      this.add(due.network);
    }
  }
}
