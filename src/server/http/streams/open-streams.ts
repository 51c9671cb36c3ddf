import { PoolError } from '../../../base/errors.ts';
import { EventStream } from './event-stream.ts';

/** How many streams may be open. A client that does not read needs up to 1 MiB. */
interface StreamBounds {
  /** The maximum for this node. */
  readonly all: number;
  /** The maximum for one caller. */
  readonly each: number;
}

const MAX_STREAMS: StreamBounds = { all: 1024, each: 128 };
/** Heartbeats keep a connection open through proxies. By default, nginx closes a silent connection after 60 s. */
const HEARTBEAT_MS = 15_000;
/** How long a client waits before it reconnects, in milliseconds. */
export const RETRY_MS = 2000;

/** Tracks the event and activity streams of this node. It limits their number, and sends heartbeats to keep their connections open. */
export class OpenStreams {
  /** Maps each open stream to its caller. */
  readonly #all = new Map<EventStream, string | undefined>();
  readonly #most: StreamBounds;
  #heartbeat: NodeJS.Timeout | undefined;

  constructor(most = MAX_STREAMS) {
    this.#most = most;
  }

  /**
   * Creates a stream, which counts against the limits until it is closed.
   *
   * @param caller the key for the limit on streams per caller; if undefined, only the node's limit applies
   * @throws PoolError `overloaded`, `rate_limited`
   */
  add(caller: string | undefined): EventStream {
    this.#refuseExcess(caller);
    const stream = new EventStream();
    this.#all.set(stream, caller);
    this.#heartbeat ??= setInterval(() => {
      for (const each of this.#all.keys()) if (each.isIdle) each.send(':\n\n');
    }, HEARTBEAT_MS).unref();
    return stream.once('close', () => {
      this.#all.delete(stream);
      if (this.#all.size > 0) return;
      clearInterval(this.#heartbeat);
      this.#heartbeat = undefined;
    });
  }

  #refuseExcess(caller: string | undefined): void {
    const { all, each } = this.#most;
    if (this.#all.size >= all) {
      const text = `This node has reached its limit of ${all} event streams: try again, or use another node`;
      throw new PoolError('overloaded', text);
    }
    if (caller === undefined) return;
    let own = 0;
    for (const other of this.#all.values()) if (other === caller) own++;
    if (own < each) return;
    const text = `The caller has reached its limit of ${each} event streams on this node: close one first`;
    throw new PoolError('rate_limited', text, { retry_after: RETRY_MS / 1000 });
  }
}
