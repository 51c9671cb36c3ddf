import type { Steps } from './collections/steps.ts';
import { sortStepwise } from './collections/stepwise-sort.ts';
import { PoolError } from './errors.ts';

/** Steps between two turns of the event loop: about a millisecond of work. */
const SLICE = 4000;
/** Steps that it takes to look at a network, which is seldom in the processor's cache. */
export const GLANCE = 4;
/** Steps of a comparison in a sort. */
const COMPARISON = 2;

/** The long jobs that wait for their next slice. A process has one event loop, so it has one such queue. */
const waiting: (() => void)[] = [];
/** How many of the first waiting jobs are urgent. */
let urgent = 0;
/** See {@link deferSlices}. */
let isDeferred = false;

/** Pauses long work. Only one job continues in each turn of the event loop, so many jobs delay other requests no longer than one does. */
export function nextSlice(): Promise<void> {
  return new Promise((resolve) => {
    if (waiting.push(resolve) === 1) setImmediate(continueNext);
  });
}

/** As {@link nextSlice}, ahead of all other jobs: for work that hooks are waiting for. */
export function nextUrgentSlice(): Promise<void> {
  return new Promise((resolve) => {
    urgent++;
    if (waiting.unshift(resolve) === 1) setImmediate(continueNext);
  });
}

/** Lets one turn of the event loop pass without long work, unless that is urgent. */
export function deferSlices(): void {
  isDeferred = true;
}

function continueNext(): void {
  if (urgent > 0 || !isDeferred) waiting.shift()?.();
  urgent = Math.max(0, urgent - 1);
  isDeferred = false;
  if (waiting.length > 0) setImmediate(continueNext);
}

/** Whether nobody waits for the result of some work any more. */
export type IsAbandoned = () => boolean;

/** Ends work that only reads. @throws PoolError `invalid_request` if nobody waits for its result */
export function stopIfAbandoned(isAbandoned: IsAbandoned | undefined): void {
  if (isAbandoned?.()) throw new PoolError('invalid_request', 'The client has disconnected');
}

/**
 * Serves other requests between the steps of long work. A read passes the `isAbandoned` of its scope, and ends at the first pause after
 * its client has left. A commit, and work whose result several requests share, pass nothing and always finish.
 */
export class TimeSlicer {
  readonly #isAbandoned: IsAbandoned | undefined;
  #steps = 0;

  constructor(isAbandoned?: IsAbandoned) {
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
    await nextSlice();
    stopIfAbandoned(this.#isAbandoned);
  }

  /** Runs work that yields between its parts. @param steps of each unit that it yields; yielding anything but a number counts as one */
  async run<T>(work: Iterator<unknown, T, void>, steps = 1): Promise<T> {
    for (;;) {
      const part = work.next();
      if (part.done) return part.value;
      if (this.isDue(steps * (typeof part.value === 'number' ? part.value : 1))) await this.pause();
    }
  }

  /** @param steps of each visit */
  async each<T>(items: Iterable<T>, visit: (item: T) => unknown, steps = GLANCE): Promise<void> {
    for (const item of items) {
      visit(item);
      if (this.isDue(steps)) await this.pause();
    }
  }

  async filter<T>(items: Iterable<T>, isKept: (item: T) => boolean, steps = GLANCE): Promise<T[]> {
    const kept: T[] = [];
    await this.each(items, (item) => isKept(item) && kept.push(item), steps);
    return kept;
  }

  /** A stable sort, into a new list. */
  sort<T extends object>(items: readonly T[], compare: (a: T, b: T) => number): Promise<T[]> {
    return this.run(sortStepwise(items, compare), COMPARISON);
  }
}

/** Runs many small jobs in order as one long job, so that together they take no more than one slice in a turn of the event loop. */
export class Lane {
  readonly #jobs = new Map<Steps, (error: unknown) => void>();

  /** The job begins in a later turn of the event loop. */
  add(job: Steps, onError: (error: unknown) => void): void {
    if (this.#jobs.set(job, onError).size === 1) void this.#run();
  }

  async #run(): Promise<void> {
    const slicer = new TimeSlicer();
    await slicer.pause();
    for (const [job, onError] of this.#jobs) {
      try {
        for (const steps of job) if (slicer.isDue(steps)) await slicer.pause();
      } catch (error) {
        onError(error);
      }
      this.#jobs.delete(job);
    }
  }
}
