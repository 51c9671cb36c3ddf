import { sleep } from '../../../retry.ts';
import { nextSlice } from '../../../time-slicer.ts';

/**
 * How long a sync rests for a page, and for each of its resources, while addresses are being allocated; milliseconds. That is about
 * 60 times as long as the work of a first sync takes, so that hooks lose less than 2 %.
 */
const [PAGE_REST_MS, RESOURCE_REST_MS] = [8, 1.2] as const;
/** A longer rest is divided, so that it ends soon after the last allocation; milliseconds. */
const STEP_MS = 50;

/** Lets all syncs of a process give way to allocations. A single allocation delays them by one step at most. */
export class SyncThrottle {
  readonly #activity: () => number;
  #seen: number;
  #rested = Promise.resolve();

  /** @param activity rises with every request for an address */
  constructor(activity: () => number) {
    this.#activity = activity;
    this.#seen = activity();
  }

  /** Resolves when a page with so many resources may be processed: in a later turn of the event loop, and after those before it. */
  before(resources: number, signal: AbortSignal): Promise<void> {
    this.#rested = this.#rested.then(async () => {
      await nextSlice();
      for (let left = PAGE_REST_MS + resources * RESOURCE_REST_MS; left > 0 && !signal.aborted; left -= STEP_MS) {
        if (this.#seen === this.#activity()) return;
        this.#seen = this.#activity();
        await sleep(Math.min(left, STEP_MS), signal);
      }
    });
    return this.#rested;
  }
}
