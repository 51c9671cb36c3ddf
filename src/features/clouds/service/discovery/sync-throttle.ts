import { Mutex } from 'async-mutex';
import { sleep } from '../../../../base/timing/retry.ts';
import { nextSlice } from '../../../../base/timing/time-slicer.ts';

/**
 * How long a sync pauses for each page while addresses are being allocated. The pauses are about 60 times as long as the work of a first
 * sync, so that hooks are slowed by less than 2 %.
 */
const PAGE_REST_MS = 8;
/** How much longer it pauses for each resource on the page. */
const RESOURCE_REST_MS = 1.2;
/** Pauses are split into steps of this many milliseconds, so that a pause ends soon after the last allocation. */
const STEP_MS = 50;

/** Slows down all syncs of a process while addresses are being allocated. A single allocation delays them by at most one step. */
export class SyncThrottle {
  readonly #activity: () => number;
  readonly #mutex = new Mutex();
  #seen: number;

  /** @param activity returns a counter that increases with each successful request for an address */
  constructor(activity: () => number) {
    this.#activity = activity;
    this.#seen = activity();
  }

  /** Resolves when a page with this many resources may be processed: in a later turn of the event loop, and after earlier callers. */
  before(resources: number, signal: AbortSignal): Promise<void> {
    return this.#mutex.runExclusive(async () => {
      await nextSlice();
      for (let left = PAGE_REST_MS + resources * RESOURCE_REST_MS; left > 0 && !signal.aborted; left -= STEP_MS) {
        if (this.#seen === this.#activity()) return;
        this.#seen = this.#activity();
        await sleep(Math.min(left, STEP_MS), signal);
      }
    });
  }
}
