import type { Steps } from '../collections/steps.ts';
import { TimeSlicer } from '../time-slicer.ts';

/** The cost of the work of a small commit; see {@link Steps}. */
const SMALL = 8;

/**
 * The work that follows durable commits and must keep their order: indexing, applying, and publishing them. It is done at once,
 * unless a commit is large. The work of that one runs in slices, and later work queues behind it.
 */
export class Backlog {
  readonly #queue: (Steps | (() => void))[] = [];
  #pending: Promise<void> | undefined;

  /** Resolves when the backlog is empty; undefined: it is. */
  get pending(): Promise<void> | undefined {
    return this.#pending;
  }

  /** Takes steps in slices, after all earlier work. They must not throw. */
  add(steps: Steps): void {
    this.#queue.push(steps);
    // An exception is left unhandled and ends the process, because the state would differ from the journal.
    this.#pending ??= new Promise((resolve) => void this.#run(resolve));
  }

  /** Does short work after all earlier work: at once if there is none. */
  after(work: () => void): void {
    if (this.#pending) this.#queue.push(work);
    else work();
  }

  async #run(done: () => void): Promise<void> {
    const slicer = new TimeSlicer();
    await slicer.pause();
    // Each round does what has arrived during the previous one. Its slices are twice as long, so that it catches up under any load.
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
