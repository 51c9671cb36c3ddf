import type { IncomingMessage, ServerResponse } from 'node:http';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { HEALTH_PATHS } from '../routes/health.ts';
import { BODY_UNIT, weightOf } from './load.ts';
import type { RequestHandler } from '../send.ts';

/** How long a request waits for loading to end. The generic hook gives up on an attempt after five seconds. */
export const MAX_WAIT_MS = 4000;
/** A request takes one slot for each 64 KiB of its body, so the waiting bodies take at most 64 MiB. */
export const SLOTS = 1024;
/** An agent does not wait: it starts known VMs from its cache, and it retries by itself. */
const AGENT_PATH = /^\/api\/v1\/hosts\/[^/]+(?:$|\/(?:feed|forced-starts|guests|sightings|vms)\b)/;

/**
 * Holds requests while the server loads, so that a script can call it right after starting it. A request that finds no room, or
 * has waited too long, goes to the handler, which refuses it with 503.
 */
export class WaitingRoom {
  readonly #handler: RequestHandler;
  readonly #probes: ReadonlySet<string>;
  /** The waiting requests in their order of arrival, each as the function that passes it on to the handler. */
  readonly #waiting = new Set<() => void>();
  #slots = 0;
  #state: 'holding' | 'releasing' | 'open' = 'holding';

  /** @param probes paths that never wait, besides {@link HEALTH_PATHS} */
  constructor(handler: RequestHandler, probes: readonly string[] = []) {
    this.#handler = handler;
    this.#probes = new Set([...HEALTH_PATHS, ...probes]);
  }

  readonly handle: RequestHandler = (request, response) => {
    if (this.#state === 'open' || !this.#canWait(request)) return this.#handler(request, response);
    this.#hold(request, response);
    return undefined;
  };

  /** Passes on the waiting requests, and all later ones. Call it when loading has ended, even if it has failed. */
  async open(): Promise<void> {
    this.#state = 'releasing';
    // Loading blocks the event loop, so Node may not yet have noticed that a client has disconnected.
    await nextTurn();
    // Pass on one request in each turn of the event loop. Routes differ in the number of steps before their decision, so requests that
    // started together could overtake each other.
    for (const pass of [...this.#waiting]) {
      await nextTurn();
      if (this.#waiting.has(pass)) pass();
    }
    await nextTurn();
    this.#state = 'open';
    for (const pass of this.#waiting) pass();
  }

  #canWait(request: IncomingMessage): boolean {
    const [path = ''] = (request.url ?? '').split('?', 1);
    return !this.#probes.has(path) && !AGENT_PATH.test(path) && this.#slots + weightOf(request) <= SLOTS;
  }

  #hold(request: IncomingMessage, response: ServerResponse): void {
    const slots = weightOf(request);
    const leave = () => {
      if (this.#waiting.delete(pass)) this.#slots -= slots;
      clearTimeout(timeout);
    };
    const pass = () => {
      leave();
      if (request.socket.writable) this.#handler(request, response);
    };
    const timeout = setTimeout(() => {
      if (this.#state === 'holding') pass();
    }, MAX_WAIT_MS);
    this.#waiting.add(pass);
    this.#slots += slots;
    response.once('close', leave);
    // Node stops reading a connection when the request's buffer is full, and would then miss a disconnect. Asking for more bytes
    // than the body has consumes nothing, and enlarges the buffer.
    if (!request.complete) request.read(slots * BODY_UNIT);
  }
}
