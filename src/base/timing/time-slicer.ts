import type { Steps } from '../collections/steps.ts';
import { sortStepwise } from '../collections/stepwise-sort.ts';
import { PoolError } from '../errors.ts';

/** The number of steps that a job may run before it yields to the event loop: about a millisecond of work. */
const SLICE = 4000;
/** The cost, in steps, of reading one network, which is seldom in the processor's cache. */
export const GLANCE = 4;
/** The cost, in steps, of one comparison in a sort. */
const COMPARISON = 2;

/** The long jobs that wait for their next slice. A process has one event loop, so it has one such queue. */
const waiting: (() => void)[] = [];
/** The number of urgent jobs at the front of `waiting`. */
let urgent = 0;
/** See {@link deferSlices}. */
let isDeferred = false;

/** Pauses long work. Only one job continues in each turn of the event loop, so many jobs delay other requests no longer than one does. */
export function nextSlice(): Promise<void> {
  return new Promise((resolve) => {
    waiting.push(resolve);
    if (waiting.length === 1) setImmediate(continueNext);
  });
}

/** Like {@link nextSlice}, but puts the job at the front of the queue. Use it for work that hooks are waiting for. */
export function nextUrgentSlice(): Promise<void> {
  return new Promise((resolve) => {
    urgent++;
    if (waiting.unshift(resolve) === 1) setImmediate(continueNext);
  });
}

/** Delays the next slice of long work by one turn of the event loop, unless an urgent job is waiting. */
export function deferSlices(): void {
  isDeferred = true;
}

function continueNext(): void {
  if (urgent > 0 || !isDeferred) waiting.shift()?.();
  urgent = Math.max(0, urgent - 1);
  isDeferred = false;
  if (waiting.length > 0) setImmediate(continueNext);
}

/** Returns true once the result of the work is no longer needed, as when the client has disconnected. */
export type IsAbandoned = () => boolean;

/** Aborts read-only work whose result is no longer needed. @throws PoolError `invalid_request` if the work is abandoned */
export function stopIfAbandoned(isAbandoned: IsAbandoned | undefined): void {
  if (isAbandoned?.()) throw new PoolError('invalid_request', 'The client has disconnected');
}

/**
 * Lets other requests run between the steps of long work. A read-only request passes its `isAbandoned` to the constructor, and its work
 * stops at the first pause after the client has disconnected. Commits, and work whose result several requests share, omit that argument and
 * always finish.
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

  /**
   * Runs a generator to its end, and pauses whenever a slice is used up.
   *
   * @param steps the cost of each unit that the generator yields; a yielded value that is not a number counts as one unit
   */
  async run<T>(work: Iterator<unknown, T, void>, steps = 1): Promise<T> {
    for (;;) {
      const part = work.next();
      if (part.done) return part.value;
      if (this.isDue(steps * (typeof part.value === 'number' ? part.value : 1))) await this.pause();
    }
  }

  /** @param steps the cost of visiting one item */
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

  /** Queues a job, which runs after the earlier jobs and never during this call. An idle lane starts in a later turn of the event loop. */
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
