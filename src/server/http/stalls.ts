import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Sender } from '../../core/engine/scope/scope.ts';

/** A delay of this many milliseconds is a stall: a caller may have timed out meanwhile. */
export const STALL_MS = 500;
/**
 * How long the process must be idle in total, in milliseconds, until it has recovered from a stall. Busy time does not count, because
 * thousands of old connections may still be waiting in the kernel.
 */
export const RECOVERY_MS = 2000;

/** The clocks of the process, in milliseconds. */
type Clocks = Pick<typeof performance, 'now'> & { readonly nodeTiming: { readonly idleTime: number } };

/**
 * Notices when this process has not run for a while, as when it was paused or swapped out. The requests that it reads next may have waited
 * in their sockets for any length of time.
 */
export class StallWatch {
  readonly #clocks: Clocks;
  #timer: NodeJS.Timeout | undefined;
  /** When the process was last seen running. It is Infinity before the start, because loading the data is not a stall. */
  #ranAt = Infinity;
  #lastStall: { readonly idleTime: number } | undefined;

  constructor(clocks: Clocks = performance) {
    this.#clocks = clocks;
  }

  start(): void {
    this.#ranAt = this.#clocks.now();
    this.#timer = setInterval(() => this.#recentStall(), STALL_MS / 2).unref();
  }

  close(): void {
    clearInterval(this.#timer);
  }

  /** Returns the sender of a request that arrives now. The socket of an injected request has no `writable`, and never closes. */
  senderOn(socket: { readonly writable?: boolean }): Sender {
    const arrivedAt = this.#clocks.now();
    let knownStall: object | undefined;

    return {
      refresh: () => {
        const stall = this.#recentStall();
        if (!stall || stall === knownStall) return undefined;
        knownStall = stall;
        // Node reads a request in one turn of the event loop, and the end of its connection in the next.
        return nextTurn().then(nextTurn);
      },
      hasGivenUp: () =>
        socket.writable === false && (knownStall !== undefined || this.#clocks.now() - arrivedAt > STALL_MS),
    };
  }

  /** Returns the stall from which the process is still recovering. Requests call it too, because they may run before the overdue timer. */
  #recentStall(): object | undefined {
    const clocks = this.#clocks;
    const now = clocks.now();
    if (now - this.#ranAt > STALL_MS) this.#lastStall = { idleTime: clocks.nodeTiming.idleTime };
    this.#ranAt = now;

    if (this.#lastStall && clocks.nodeTiming.idleTime - this.#lastStall.idleTime > RECOVERY_MS) {
      this.#lastStall = undefined;
    }
    return this.#lastStall;
  }
}
