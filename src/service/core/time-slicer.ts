import { PoolError } from '../../errors.ts';

/** Steps between two turns of the event loop: about a millisecond of work. */
const SLICE = 4000;

/** Lets only one of all long searches work in each turn of the event loop, so that many delay other requests no longer than one. */
export class Scheduler {
  readonly #waiting: (() => void)[] = [];

  next(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#waiting.push(resolve) === 1) this.#schedule();
    });
  }

  #schedule(): void {
    setImmediate(() => {
      this.#waiting.shift()?.();
      if (this.#waiting.length > 0) this.#schedule();
    });
  }
}

/** Serves other requests between the steps of a long search, and ends it when nobody waits for its result. */
export class TimeSlicer {
  readonly #scheduler: Scheduler;
  readonly #isAbandoned: () => boolean;
  #steps = 0;

  constructor(scheduler: Scheduler, isAbandoned: () => boolean) {
    this.#scheduler = scheduler;
    this.#isAbandoned = isAbandoned;
  }

  /** Counts steps, each a fraction of a microsecond. @returns whether to {@link pause} */
  isDue(steps: number): boolean {
    this.#steps += steps;
    return this.#steps >= SLICE;
  }

  /** @throws PoolError `invalid_request` when the client has disconnected */
  async pause(): Promise<void> {
    this.#steps = 0;
    await this.#scheduler.next();
    if (this.#isAbandoned()) throw new PoolError('invalid_request', 'The client has disconnected');
  }
}
