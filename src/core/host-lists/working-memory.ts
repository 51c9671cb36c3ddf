import { PoolError } from '../../base/errors.ts';

/** The share of the heap that all lists in progress may take. It leaves room below the limits in engine/limits/heap-limit.ts. */
const HEAP_SHARE = 0.3;

/** Announces that a list needs this many more bytes. */
export type ReserveBytes = (bytes: number) => void;

/** Refuses the lists that would not fit into the heap, so that the server goes on answering hooks. */
export class WorkingMemory {
  readonly #maxBytes: number;
  #bytes = 0;

  /** @param heapLimit in bytes */
  constructor(heapLimit: number) {
    this.#maxBytes = heapLimit * HEAP_SHARE;
  }

  /** @throws PoolError `payload_too_large` if a list is too long by itself, and `overloaded` if it must wait for others */
  async run<T>(handle: (reserve: ReserveBytes) => Promise<T>): Promise<T> {
    let own = 0;
    const reserve = (bytes: number) => {
      own += bytes;
      this.#bytes += bytes;
      if (own > this.#maxBytes) {
        const text =
          "The list is too long for the server's heap: restart it with a larger --max-old-space-size in NODE_OPTIONS";
        throw new PoolError('payload_too_large', text, { field: 'body' });
      }
      if (this.#bytes > this.#maxBytes) {
        throw new PoolError('overloaded', 'The server is busy with other lists: try again');
      }
    };

    try {
      return await handle(reserve);
    } finally {
      this.#bytes -= own;
    }
  }
}
