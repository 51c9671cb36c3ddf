import type { Network } from './network.ts';

interface Reader<T> {
  readonly capture: (network: Network) => T;
  /** What was captured before a change, and is not read yet. */
  readonly kept: Map<Network, T>;
}

interface View {
  /** By {@link Network.sequence}: 1 once a network has been captured. Networks that were added later lie beyond its end. */
  readonly isCaptured: Uint8Array;
  /** Weak, because a reader may stop at any time. */
  readonly reader: WeakRef<Reader<unknown>>;
}

/**
 * Lets readers go through the networks of one moment at their own pace, while the networks change. A network is captured when the
 * reader reaches it, or just before its first change. So opening a view takes no time, and its memory grows only with the number of
 * networks that change ahead of the reader.
 *
 * The passing of time is not a change: a view may lack a cool-down that has ended since it was opened.
 */
export class NetworkViews {
  #open: View[] = [];

  /**
   * @param networks iterated when the reader begins
   * @param sequences more than the sequence of every existing network
   * @param capture copies what the reader needs of a network
   * @returns what `capture` returns for each network as it is now
   */
  open<T>(networks: Iterable<Network>, sequences: number, capture: (network: Network) => T): Generator<T, void, void> {
    const reader = { capture, kept: new Map<Network, T>() };
    const view = { isCaptured: new Uint8Array(sequences), reader: new WeakRef(reader) };
    this.#open = [...this.#open.filter((each) => each.reader.deref()), view];
    return this.#read(view, reader, networks);
  }

  /** Call it before a network or its contents change. */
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
