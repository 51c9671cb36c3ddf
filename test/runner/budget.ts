import { setMaxListeners } from 'node:events';
import { MAX_TIMER_MS } from './supervise.ts';

/** The time for the files that are not essential. It counts from the start of this process. */
export class Budget {
  readonly #controller = new AbortController();
  /** Aborts when the time is spent, or when the run is interrupted. */
  readonly signal = this.#controller.signal;
  #seconds: number;

  constructor(seconds: number, interruption: AbortSignal) {
    this.#seconds = seconds;
    setMaxListeners(0, this.signal);
    interruption.addEventListener('abort', () => this.#controller.abort());
    this.#startTimer();
  }

  /** Ends the time earlier, so that a file that runs after all others still fits into the run. */
  setAside(seconds: number): void {
    this.#seconds -= seconds;
    this.#startTimer();
  }

  #startTimer(): void {
    const leftMs = this.#seconds * 1000 - performance.now();
    if (leftMs <= 0) this.#controller.abort();
    else setTimeout(() => this.#controller.abort(), Math.min(leftMs, MAX_TIMER_MS)).unref();
  }
}
