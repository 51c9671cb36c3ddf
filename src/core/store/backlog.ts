import type { Steps } from '../../base/collections/steps.ts';
import { TimeSlicer } from '../../base/timing/time-slicer.ts';

/** The cost of the follow-up work for one small commit; see {@link Steps}. */
const SMALL = 8;

/**
 * A queue for the work that follows durable commits and must stay in order: indexing, applying, and publishing them. Normally this work
 * runs immediately. For a large commit it runs in time slices, and later work waits in the queue.
 */
export class Backlog {
  readonly #queue: (Steps | (() => void))[] = [];
  #pending: Promise<void> | undefined;

  /** A promise that resolves when the backlog has drained, or undefined if the backlog is empty. */
  get pending(): Promise<void> | undefined {
    return this.#pending;
  }

  /** Queues long work, which runs in time slices after all earlier work. The work must not throw. */
  add(steps: Steps): void {
    this.#queue.push(steps);
    // An exception is left unhandled and ends the process, because the state would differ from the journal.
    this.#pending ??= new Promise((resolve) => void this.#run(resolve));
  }

  /** Runs short work after all earlier work, or immediately if the backlog is empty. */
  after(work: () => void): void {
    if (this.#pending) this.#queue.push(work);
    else work();
  }

  async #run(done: () => void): Promise<void> {
    const slicer = new TimeSlicer();
    await slicer.pause();
    // Each round handles the work that arrived during the previous round, in slices twice as long, so that the backlog drains under any
    // load.
    for (let weight = 1; this.#queue.length > 0; weight /= 2) {
      for (const work of this.#queue.splice(0)) {
        if (typeof work === 'function') work();
        else await slicer.run(work, weight);
        if (slicer.isDue(SMALL * weight)) await slicer.pause();
      }
    }
    this.#pending = undefined;
    done();
  }
}
