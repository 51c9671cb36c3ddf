import { Readable } from 'node:stream';
import type { Context } from 'koa';

export const STREAM_TYPE = 'text/event-stream';

/** How many bytes a client may lag behind before it is disconnected. It then reconnects and resumes at its own pace. */
const MAX_WAITING = 1024 * 1024;

/** The body of a response that goes on until one side ends it (https://html.spec.whatwg.org/multipage/server-sent-events.html). */
export class EventStream extends Readable {
  #drained: (() => void) | undefined;

  override _read(): void {
    this.#drained?.();
    this.#drained = undefined;
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this._read();
    done(error);
  }

  /** Whether everything that was sent so far has been passed on to the connection. */
  get isIdle(): boolean {
    return this.readableLength === 0;
  }

  /** Sends something to a client that keeps up, and disconnects one that does not. */
  send(bytes: string | Buffer): void {
    if (this.readableLength > MAX_WAITING) this.destroy();
    else if (!this.destroyed) this.push(bytes);
  }

  /** Sends with backpressure. Returns a promise that resolves when the client wants more, or undefined if more can be sent at once. */
  pass(bytes: string | Buffer): Promise<void> | undefined {
    if (this.destroyed || this.push(bytes)) return undefined;
    return new Promise((resolve) => (this.#drained = resolve));
  }

  /** Ends the stream. The client then reconnects, possibly to another node. */
  end(): void {
    if (!this.destroyed) this.push(null);
  }
}

export function acceptsStream(ctx: Context): boolean {
  return ctx.accepts('application/json', 'application/x-ndjson', STREAM_TYPE) === STREAM_TYPE;
}
