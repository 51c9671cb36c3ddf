import type { Network } from '../network/network.ts';

interface Reader<T> {
  readonly capture: (network: Network) => T;
  /** The networks that were captured just before a change, and that the reader has not reached yet. */
  readonly kept: Map<Network, T>;
}

interface View {
  /** Indexed by {@link Network.sequence}, and 1 once that network has been captured. Networks added later lie beyond the array's end. */
  readonly isCaptured: Uint8Array;
  /** The reference is weak, because a reader may be abandoned before it has finished. */
  readonly reader: WeakRef<Reader<unknown>>;
}

/**
 * Lets a reader iterate at its own pace over a point-in-time view of the networks, while they change. A network is captured when the
 * reader reaches it, or just before its first change (copy on write). So opening a view takes only one byte for each network, and its
 * memory then grows with the number of networks that change ahead of the reader.
 *
 * The passing of time is not a change: a view may lack a cool-down that has ended since it was opened.
 */
export class NetworkViews {
  #open: View[] = [];

  /**
   * @param networks the networks to read; they are not iterated until the reader starts
   * @param sequences a number greater than the {@link Network.sequence} of every existing network
   * @param capture copies the data that the reader needs from a network
   * @returns the result of `capture` for each network, as it was at the time of this call
   */
  open<T>(networks: Iterable<Network>, sequences: number, capture: (network: Network) => T): Generator<T, void, void> {
    const reader = { capture, kept: new Map<Network, T>() };
    const view = { isCaptured: new Uint8Array(sequences), reader: new WeakRef(reader) };
    this.#open = [...this.#open.filter((each) => each.reader.deref()), view];
    return this.#read(view, reader, networks);
  }

  /** Captures a network for each open view that has not captured it yet. Call it before the network or its contents change. */
  keep(network: Network): void {
    for (const view of this.#open) {
      if (view.isCaptured[network.sequence] !== 0) continue;
      view.isCaptured[network.sequence] = 1;
      const reader = view.reader.deref();
      reader?.kept.set(network, reader.capture(network));
    }
  }

  *#read<T>(view: View, reader: Reader<T>, networks: Iterable<Network>): Generator<T, void, void> {
    try {
      for (const network of networks) {
        const isKept = view.isCaptured[network.sequence] === 1;
        const captured = isKept ? (reader.kept.get(network) as T) : reader.capture(network);
        if (isKept) reader.kept.delete(network);
        view.isCaptured[network.sequence] = 1;
        yield captured;
      }
    } finally {
      this.#open = this.#open.filter((each) => each !== view);
    }
  }
}
