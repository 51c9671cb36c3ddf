import { Unreachable } from '../client/errors.ts';

/** While changes go on, each pause is twice the one before, between these; milliseconds. */
const SHORTEST_MS = 500;
const LONGEST_MS = 8000;
/** And each change of a message adds this to its pause: a busy service has better things to do; milliseconds. */
const PER_CHANGE_MS = 20;
/** That alone may make a pause as long as this, which takes 2,000 changes a second; milliseconds. */
const BUSIEST_MS = 20_000;
/** Without a message for so long, the changes have ended. The service sends one every 500 ms, and one may be late; milliseconds. */
const QUIET_MS = 1200;
/** After a response, it rests so many times as long as that took: a long list is loaded less often. */
const RESTS = 5;
/** After a request without a response; milliseconds. */
const RETRY_MS = 2000;

type Timer = ReturnType<typeof setTimeout> | undefined;

export interface Loaded<T> {
  readonly value?: T;
  readonly error?: unknown;
}

/**
 * Something that a page shows, and when it is loaded again: at once after a single change, ever less often while changes go on,
 * and once more when they end.
 */
export class Load<T> {
  readonly #load: () => Promise<T>;
  readonly #show: (loaded: Loaded<T>) => void;
  /** One request at a time: otherwise, a slow response could replace a newer one. */
  #isBusy = false;
  #isDue = false;
  #isAwaited = false;
  #isStopped = false;
  #pause = 0;
  #waiting: Timer;
  #quiet: Timer;

  constructor(load: () => Promise<T>, show: (loaded: Loaded<T>) => void) {
    this.#load = load;
    this.#show = show;
  }

  /** Loads it now, or as soon as the request before is over. */
  run(): void {
    clearTimeout(this.#waiting);
    [this.#waiting, this.#isDue] = [undefined, this.#isBusy];
    if (this.#isBusy || this.#isStopped) return;
    this.#isBusy = true;
    const began = performance.now();
    const end = (loaded: Loaded<T>) => {
      if (this.#isStopped) return;
      const isFailed = loaded.error instanceof Unreachable;
      const rested = () => {
        this.#isBusy = false;
        if (this.#isDue || isFailed) this.run();
      };
      setTimeout(rested, isFailed ? RETRY_MS : Math.min(RESTS * (performance.now() - began), LONGEST_MS));
      this.#show(loaded);
    };
    this.#load().then(
      (value) => end({ value }),
      (error: unknown) => end({ error }),
    );
  }

  /** A message says that it has changed. @param count how many times */
  changed(count: number): void {
    const isCalm = this.#quiet === undefined;
    clearTimeout(this.#quiet);
    this.#quiet = setTimeout(() => {
      this.#quiet = undefined;
      if (this.#waiting !== undefined) this.run();
    }, QUIET_MS);
    if (this.#waiting !== undefined) return;
    const least = isCalm ? 0 : Math.max(2 * this.#pause, SHORTEST_MS);
    const busy = Math.min((count - 1) * PER_CHANGE_MS, BUSIEST_MS);
    this.#pause = this.#isAwaited ? 0 : Math.max(busy, Math.min(least + busy, LONGEST_MS));
    this.#isAwaited = false;
    this.#waiting = setTimeout(() => this.run(), this.#pause);
  }

  /** The reader has changed something, and waits to see it: the pause ends, or the next one is left out. */
  hurry(): void {
    if (this.#waiting === undefined) this.#isAwaited = true;
    else this.run();
  }

  stop(): void {
    this.#isStopped = true;
  }
}
