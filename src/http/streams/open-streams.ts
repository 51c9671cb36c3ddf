import { PoolError } from '../../errors.ts';
import { EventStream } from './event-stream.ts';

/** How many streams may be open. A client that does not read needs up to 1 MiB. */
interface StreamBounds {
  /** On this node. */
  readonly all: number;
  /** Of one caller. */
  readonly each: number;
}

const MAX_STREAMS: StreamBounds = { all: 1024, each: 128 };
/** Shorter than the 30 s after which this server, and the 60 s after which nginx, closes a silent connection. */
const HEARTBEAT_MS = 15_000;
/** How long a client waits before it connects again; milliseconds. */
export const RETRY_MS = 2000;

/** The streams of this node, whatever they send. It bounds their number, and keeps their connections open. */
export class OpenStreams {
  /** With their callers. */
  readonly #all = new Map<EventStream, string | undefined>();
  readonly #most: StreamBounds;
  #heartbeat: NodeJS.Timeout | undefined;

  constructor(most = MAX_STREAMS) {
    this.#most = most;
  }

  /**
   * Makes a stream, which counts until it is closed.
   *
   * @param caller who may have a part of all streams only; undefined: anybody may have all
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
