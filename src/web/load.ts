import { Unreachable } from '../client/errors.ts';

/** While changes keep arriving, the pause before a reload doubles each time, within these limits, in milliseconds. */
const SHORTEST_MS = 500;
const LONGEST_MS = 8000;
/** Each further change in a message lengthens the pause by this many milliseconds, to spare a busy service. */
const PER_CHANGE_MS = 20;
/** The maximum pause that the number of changes alone can cause, in milliseconds. It is reached at 2,000 changes a second. */
const BUSIEST_MS = 20_000;
/** A burst of changes ends after this many milliseconds without a message. A busy stream sends one every 500 ms, and one may be late. */
const QUIET_MS = 1200;
/**
 * After a response, the next request waits this many times as long as the last one took, up to {@link LONGEST_MS}. So a slow list is
 * reloaded less often.
 */
const RESTS = 5;
/** The delay before a retry when the service is unreachable, in milliseconds. */
const RETRY_MS = 2000;

type Timer = ReturnType<typeof setTimeout> | undefined;

export interface Loaded<T> {
  readonly value?: T;
  readonly error?: unknown;
}

/**
 * Schedules the reloads of one piece of a page's data: at once after a single change, with growing pauses while changes continue, and once
 * more when they end.
 */
export class Load<T> {
  readonly #load: () => Promise<T>;
  readonly #show: (loaded: Loaded<T>) => void;
  /** Only one request runs at a time, because a slow response could otherwise overwrite a newer one. */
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

  /** Loads the data now, or as soon as the previous request and the wait after it (see {@link RESTS}) are over. */
  run(): void {
    clearTimeout(this.#waiting);
    this.#waiting = undefined;
    this.#isDue = this.#isBusy;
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

  /** Schedules a reload because the stream has reported changes to the data. @param count the number of changes */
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

  /** Ends the current pause, or skips the next one, because the user has made a change and is waiting to see it. */
  hurry(): void {
    if (this.#waiting === undefined) this.#isAwaited = true;
    else this.run();
  }

  stop(): void {
    this.#isStopped = true;
  }
}
